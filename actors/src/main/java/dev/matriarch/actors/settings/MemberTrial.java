package dev.matriarch.actors.settings;

import dev.matriarch.backup.repository.RepositoryTrial;
import dev.matriarch.config.dynamic.EffectiveParameters;
import dev.matriarch.config.dynamic.EffectiveRouting;
import dev.matriarch.config.dynamic.RoleSettings;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.StartCheck;
import dev.matriarch.postgres.conf.EffectiveHba;
import dev.matriarch.postgres.conf.PoolerAccess;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.ShellProgram;
import dev.matriarch.protocol.postgres.ServerLog;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.settings.SettingsRole;
import dev.matriarch.routing.address.AddressTrial;
import dev.matriarch.routing.pgbouncer.DatabasesTrial;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tries the values that a change would replace on this member, each with the program that will use
 * it. Nothing that is running is affected.
 *
 * @param proposes whether this member proposes the change, as the leader does
 */
public record MemberTrial(
    PostgresHost host, DynamicSettings before, DynamicSettings after, boolean proposes) {
  private static final Logger LOG = LoggerFactory.getLogger(MemberTrial.class);

  private interface Part {
    List<String> refusals() throws IOException;
  }

  /** A sentence each. A part that cannot run, as on a full disk, is skipped. */
  public List<String> refusals() {
    var all = new ArrayList<String>();
    for (var part :
        List.<Part>of(
            () -> inEachRole(it -> it::server),
            () -> inEachRole(it -> it::commands),
            this::databases,
            this::poolerLogins,
            this::repository,
            this::addresses)) {
      try {
        all.addAll(part.refusals());
      } catch (IOException | IllegalStateException e) {
        LOG.warn("could not try a part of the configuration change: {}", e.toString());
      }
    }
    return all;
  }

  /** Roles with the same settings share a trial. */
  private List<String> inEachRole(Function<MemberTrial, Part> part) throws IOException {
    var trials = new LinkedHashMap<List<RoleSettings>, SettingsRole>();
    for (var role : SettingsRole.values()) {
      if (role != SettingsRole.STANDBY_LEADER || after.standbyCluster().isPresent()) {
        trials.putIfAbsent(
            Stream.of(before, after).map(it -> RoleSettings.of(role, it, host.settings())).toList(),
            role);
      }
    }
    var all = new LinkedHashMap<String, String>();
    for (var entry : trials.entrySet()) {
      var next = entry.getKey().getLast();
      var trial =
          new MemberTrial(
              host.with(next), entry.getKey().getFirst().dynamic(), next.dynamic(), proposes);
      var role =
          trials.size() == 1 ? "" : " (with %s)".formatted(entry.getValue().key("postgresql.*"));
      part.apply(trial).refusals().forEach(it -> all.putIfAbsent(it, it + role));
    }
    return List.copyOf(all.values());
  }

  private List<String> server() throws IOException {
    // Until its clone has ended, a member lacks the files that the result depends on.
    var hasData = Files.exists(host.dataDir().resolve("global/pg_control"));
    if (!proposes && !hasData) {
      return List.of();
    }
    var check = new StartCheck(host);
    var all = new ArrayList<>(check.refused(before, after));
    all.addAll(check.lockouts(before, after));
    try {
      if (all.isEmpty()) {
        check.ofChange(before, after).ifPresent(all::add);
      }
    } catch (IOException e) {
      // A start falls back, and a full disk must not block the change that would free it.
      LOG.warn("could not try the parameters: {}", e.toString());
    }
    try {
      return all.isEmpty() ? check.ofHba(before, after).stream().toList() : all;
    } catch (IOException e) {
      // The others may be skipped, so no server would have tried the rules.
      if (proposes && hasData) {
        return List.of(
            "could not try the change (%s). Correct that, or switch over to another member."
                .formatted(
                    ServerLog.redacted(
                        e.getClass() == IOException.class
                            ? String.valueOf(e.getMessage())
                            : e.toString())));
      }
      throw e;
    }
  }

  /** They are only looked up, because a run would change the archive. */
  private List<String> commands() {
    var old = EffectiveParameters.of(before, host.settings(), "");
    var all = new ArrayList<String>();
    EffectiveParameters.of(after, host.settings(), "")
        .forEach((name, command) -> {
          if (name.matches("\\w+_command")
              && !command.equals(old.get(name))
              && (mayLead() || !name.equals("archive_command"))) {
            var hint =
                command.matches("on|off")
                    ? "For the program true or false, put the word in quotes."
                    : "Install it first.";
            ShellProgram.missing(command, OsUser.of(host.dataDir()).switchTo())
                .ifPresent(it ->
                    all.add(
                        "postgresql.parameters.%s runs \"%s\", which is missing or not executable. %s"
                            .formatted(name, it, hint)));
          }
        });
    return all;
  }

  private List<String> databases() throws IOException {
    var changed = new TreeMap<>(routing(after).pgBouncer().databases());
    changed.entrySet().removeAll(routing(before).pgBouncer().databases().entrySet());
    return List.copyOf(new DatabasesTrial(host).rejected(changed).values());
  }

  private List<String> poolerLogins() throws IOException {
    if (routing(after).pgBouncer().sockets().isEmpty()
        || (before.pgHba().equals(after.pgHba()) && before.serverKeys().equals(after.serverKeys()))
        || refusedRole(before).isPresent()) {
      return List.of();
    }
    var address = host.settings().connectAddress().host();
    return refusedRole(after)
        .map(it ->
            "the new %s. %s"
                .formatted(PoolerAccess.text(it, address), PoolerAccess.advice(address)))
        .stream()
        .toList();
  }

  private Optional<String> refusedRole(DynamicSettings dynamic) throws IOException {
    return new PoolerAccess(new EffectiveHba(host.agent(), dynamic).text(), host.settings())
        .refusedRole(host.settings().connectAddress().host());
  }

  private List<String> repository() throws IOException {
    return mayLead()
        ? new RepositoryTrial(host).refusal(before, after).stream().toList()
        : List.of();
  }

  private List<String> addresses() throws IOException {
    var all = new ArrayList<String>();
    for (var address : routing(after).virtualIps()) {
      if (mayLead() && !routing(before).virtualIps().contains(address)) {
        new AddressTrial(address).refusal(proposes).ifPresent(all::add);
      }
    }
    return all;
  }

  private boolean mayLead() {
    return proposes || host.agent().tags().withImplied().mayLead();
  }

  private AgentSettings routing(DynamicSettings dynamic) {
    return EffectiveRouting.of(host.agent(), dynamic);
  }
}
