package dev.matriarch.routing.pgbouncer;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.matriarch.config.password.RotatedSettings;
import dev.matriarch.postgres.conf.EffectiveHba;
import dev.matriarch.postgres.conf.PoolerHba;
import dev.matriarch.protocol.password.LookupLogins;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * This host's part in the rotation of the lookup role. The methods return why it must not continue.
 */
public record LookupSwitch(LocalPoolers poolers) {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** Any client can begin a lookup that never ends, which must not prevent a rotation. */
  private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(4);

  private static final int NAME_BYTES_MAX = 63;

  /** Before the rotation begins. */
  public Optional<String> obstacle() {
    var agent = poolers.host().agent();
    return poolers.ask(console -> {
      var lookup = RotatedSettings.lookup(agent);
      if (lookup.isEmpty()) {
        return Optional.empty();
      }
      var role = lookup.get().role();
      var spare = lookup.get().spare();
      var config = console.settings();
      var written = LoginFiles.of(agent).written();
      if (written.caller().isEmpty()
          || written.notLoaded(config).contains("auth_file")
          || !Set.of(role, spare).contains(config.getOrDefault("auth_user", ""))
          || !new AuthQuery(config.getOrDefault("auth_query", "")).callsFunction()) {
        return Optional.of(
            "PgBouncer does not use the agent's login settings. Run `matriarch install` as root on"
                + " that member, and then `matriarch doctor`.");
      }
      if (spare.getBytes(UTF_8).length > NAME_BYTES_MAX) {
        return Optional.of(
            "the role name %s is too long. Choose a shorter one for the lookup role."
                .formatted(spare));
      }
      return PoolerHba.distinguishes(new EffectiveHba(agent, poolers.dynamic()).text(), role, spare)
          ? Optional.of(
              "PgBouncer logs in as %s during the rotation. Add that role to each pg_hba line that names %s."
                  .formatted(spare, role))
          : Optional.empty();
    });
  }

  /**
   * Waits until PgBouncer uses the role of the stored phase, and gives lookups as the other one
   * time to finish.
   */
  public Optional<String> await() {
    return poolers.ask(console -> {
      var lookup = RotatedSettings.lookup(poolers.host().agent());
      if (lookup.isEmpty()) {
        return Optional.empty();
      }
      if (Console.await(TIMEOUT, () -> hasSwitched(console, lookup.get()))) {
        var _ = Console.await(DRAIN_TIMEOUT, () -> hasDrained(console, lookup.get()));
        return Optional.empty();
      }
      return Optional.of(
          "PgBouncer has not switched to role %s within %d s. Check its log."
              .formatted(lookup.get().user(), TIMEOUT.toSeconds()));
    });
  }

  private boolean hasSwitched(Console console, LookupLogins lookup) throws IOException {
    return console.setting("auth_user").equals(lookup.user())
        && DatabasesFile.of(poolers.host().agent()).hasCaller(lookup.user());
  }

  private static boolean hasDrained(Console console, LookupLogins lookup) throws IOException {
    return console
        .run(
            "SHOW POOLS",
            it ->
                lookup.unused().equals(it.get("user"))
                    && !Stream.of("sv_login", "sv_active", "cl_waiting")
                        .allMatch(key -> "0".equals(it.get(key))))
        .isEmpty();
  }
}
