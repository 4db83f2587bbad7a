package dev.matriarch.app.setup.adoption;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.databind.DeserializationFeature;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.generate.Dsn;
import dev.matriarch.app.setup.folder.MemberFolder;
import dev.matriarch.app.setup.host.HostAddresses;
import dev.matriarch.app.setup.host.HostPlan;
import dev.matriarch.config.file.RootAccess;
import dev.matriarch.config.json.PlainJson;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.protocol.model.NodeId;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * What {@code init --adopt} tells {@code install}. It is not installed.
 *
 * @param member the one whose server is adopted, at {@code host}
 * @param loginHost the socket directory or address at which the superuser has logged in
 * @param checksum see {@link AdoptableServer#checksum}
 * @param replaced the parameters that the cluster sets itself; version 0.5.0 does not write them
 */
public record AdoptionFile(
    String member,
    String host,
    String loginHost,
    int checksum,
    @JsonSetter(nulls = Nulls.AS_EMPTY) List<String> replaced,
    DataNeeds needs) {
  static final String NAME = "adoption.json";

  /**
   * A folder that {@code member replace} has written again has no pin, and its file is outdated.
   */
  public static Optional<AdoptionFile> in(MemberFolder folder, AgentSettings settings) {
    if (settings.bootstrap().systemIdentifier().isEmpty()) {
      return Optional.empty();
    }
    try {
      return Optional.of(
          PlainJson.MAPPER
              .reader()
              .with(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
              .readValue(RootAccess.read(folder.file(NAME)), AdoptionFile.class));
    } catch (IOException _) {
      throw new CliFailure(
          "could not read %s; nothing was changed. Copy the member's folder again."
              .formatted(folder.file(NAME)));
    }
  }

  String text() {
    return PlainJson.MAPPER.valueToTree(this).toPrettyString() + "\n";
  }

  /** Whether these are the settings of the member whose server is adopted. */
  public boolean isSource(AgentSettings settings) {
    return settings.name().equals(new NodeId(member));
  }

  /**
   * Checks this host before its first installation.
   *
   * @param clusterRuns whether a leader runs PostgreSQL; asked only on the adopted server's host
   * @return the handover, if this is the adopted server's member
   */
  public Optional<ServerHandover> prepare(
      HostPlan plan, AgentSettings settings, BooleanSupplier clusterRuns) {
    var isSource = isSource(settings);
    if (isSource != HostAddresses.include(host)) {
      throw new CliFailure(
          "the folder of %s is for another host (the server to adopt is %s at %s); nothing was changed. Install each folder on its own host."
              .formatted(settings.name(), member, host));
    }
    if (!isSource) {
      settings.postgresql().ifPresent(it -> needs.prepare(plan, it));
      return Optional.empty();
    }
    if (clusterRuns.getAsBoolean()) {
      throw new CliFailure(
          "cluster %s is already running, and this folder is only for the adoption; nothing was changed. %s"
              .formatted(settings.scope(), replacement()));
    }
    var postgres = settings.postgresql().orElseThrow();
    var words =
        new HashMap<>(
            Map.of(
                "host",
                loginHost,
                "port",
                "" + postgres.port(),
                "user",
                postgres.superuser().username()));
    postgres.superuser().password().ifPresent(it -> words.put("password", it));
    var server = AdoptableServer.of(login(new Dsn(words), postgres));
    AdoptableServer.require(
        settings.bootstrap().systemIdentifier().equals(Optional.of(server.systemIdentifier())),
        "it has other data than \"init --adopt\" found. To replace the host of a running cluster,"
            + " use \"matriarch member replace\".");
    AdoptableServer.require(
        server.checksum(replaced) == checksum,
        "its parameters or pg_hba.conf have changed since \"init --adopt\". Undo the change and"
            + " repeat it later with edit-config, or start again with init.");
    return Optional.of(new ServerHandover(server, settings, plan));
  }

  /** The cluster may exist although no leader has answered. */
  private ServerLogin login(Dsn dsn, PostgresSettings postgres) {
    try {
      return ServerLogin.of(dsn, postgres.binDir());
    } catch (CliFailure e) {
      throw new CliFailure(
          "%s\nIf the cluster has adopted this server before, that does not apply. %s"
              .formatted(e.getMessage(), replacement()));
    }
  }

  private String replacement() {
    return "Do not run PostgreSQL on this host's old data. Move that away, run \"matriarch member replace %s\" on another member, and install the folder that it writes."
        .formatted(member);
  }
}
