package dev.matriarch.postgres.conf;

import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.process.PgBinaries;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Reads a parameter from the configuration files with {@code postgres -C}. The value is also empty
 * if the files cannot be read.
 */
public record SettingLookup(PgBinaries binaries, OsUser user, PgConf conf, String name) {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** The value that a server would get from all configuration files. */
  public String inForce() {
    return ifReadable().orElse("").strip();
  }

  /** As {@link #inForce}, but with any surrounding spaces, and a failure is not an empty value. */
  public Optional<String> ifReadable() {
    return ask(List.of());
  }

  /**
   * The value in the operator's own configuration, without the managed settings. The lookup is
   * slow, so check {@link #mayBeOperators} first.
   */
  public String operators() {
    return ask(List.of("-c", "config_file=" + conf.own())).orElse("").strip();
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

  private Optional<String> ask(List<String> options) {
    var argv = new ArrayList<>(List.of(binaries.program("postgres"), "-C", name));
    argv.addAll(List.of("-D", conf.place().dataDir().toString()));
    argv.addAll(options);
    return PgCommand.of(user.switchTo(), argv).run(TIMEOUT)
                instanceof PgCommand.Result.Exited(var code, var value, _)
            && code == 0
        ? Optional.of(value)
        : Optional.empty();
  }
}
