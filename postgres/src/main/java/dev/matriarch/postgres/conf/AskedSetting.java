package dev.matriarch.postgres.conf;

import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.process.PgBinaries;
import dev.matriarch.protocol.postgres.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What PostgreSQL makes of the configuration files; empty as well if they cannot be read. */
public record AskedSetting(PgBinaries binaries, OsUser user, PgConf conf, String name) {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** What a server that starts with these files has, whichever of them says so. */
  public String inForce() {
    return ask(List.of());
  }

  /**
   * What the operator's own configuration says, whatever is managed. To ask takes some time, so
   * look first whether it {@linkplain #mayBeOperators may} say anything.
   */
  public String operators() {
    return ask(List.of("-c", "config_file=" + conf.own()));
  }

  /** Whether the operator's own file sets it, or includes others, which may. */
  public boolean mayBeOperators() {
    return conf.isOperators(name) || conf.isOperators("include\\w*");
  }

  /**
   * The value that a server would have with these managed parameters; empty: the built-in default.
   * PostgreSQL is asked only if a file may set it.
   */
  public Optional<String> with(Map<String, String> managed) {
    if (conf.isAltered(name)) {
      return Optional.of(inForce());
    }
    return Optional.ofNullable(managed.get(name))
        .or(() -> mayBeOperators() ? Optional.of(operators()) : Optional.empty());
  }

  private String ask(List<String> options) {
    var argv = new ArrayList<>(List.of(binaries.program("postgres"), "-C", name));
    argv.addAll(List.of("-D", conf.place().dataDir().toString()));
    argv.addAll(options);
    return PgCommand.of(user.switchTo(), argv).runToSuccess(TIMEOUT)
            instanceof Outcome.Done(var value)
        ? value
        : "";
  }
}
