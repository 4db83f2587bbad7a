package dev.matriarch.app.setup.adoption;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.generate.Dsn;
import dev.matriarch.app.setup.folder.MemberFolder;
import dev.matriarch.app.setup.host.HostAddresses;
import dev.matriarch.app.setup.host.HostPlan;
import dev.matriarch.config.file.RootAccess;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.protocol.model.NodeId;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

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
          new ObjectMapper()
              .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
              .readValue(RootAccess.read(folder.file(NAME)), AdoptionFile.class));
    } catch (IOException _) {
      throw new CliFailure(
          "could not read %s; nothing was changed. Copy the member's folder again."
              .formatted(folder.file(NAME)));
    }
  }

  String text() {
    return new ObjectMapper().valueToTree(this).toPrettyString() + "\n";
  }

  /**
   * Checks this host before its first installation.
   *
   * @return the handover, if this is the adopted server's member
   */
  public Optional<ServerHandover> prepare(HostPlan plan, AgentSettings settings) {
    var isSource = settings.name().equals(new NodeId(member));
    if (isSource != HostAddresses.include(host)) {
      throw new CliFailure(
          "the folder of %s is for another host (the server to adopt is %s at %s); nothing was changed. Install each folder on its own host."
              .formatted(settings.name(), member, host));
    }
    if (!isSource) {
      settings.postgresql().ifPresent(it -> needs.prepare(plan, it));
      return Optional.empty();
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
    var server = AdoptableServer.of(ServerLogin.of(new Dsn(words), postgres.binDir()));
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
}
