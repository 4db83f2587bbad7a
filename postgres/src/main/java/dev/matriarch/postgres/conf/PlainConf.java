package dev.matriarch.postgres.conf;

import static dev.matriarch.postgres.conf.ConfText.bytewise;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.matriarch.config.file.RootAccess;
import dev.matriarch.postgres.file.ParameterText;
import dev.matriarch.protocol.model.Endpoint;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A member's {@code postgresql.conf} for a server without an agent. It works in any directory: the
 * operator's files are named by absolute paths, so their own relative paths keep their meaning.
 * Texts have one character for each byte.
 *
 * @param applicationName under which a standby connects to its source
 * @param restoreCommand as configured; the generated one is limited to the timelines known so far
 */
public record PlainConf(
    ConfLocation place, String applicationName, Optional<String> restoreCommand) {

  /** What only an agent would change again, or needs. */
  private static final Pattern MANAGED =
      Pattern.compile(
          "(?md)^(synchronous_standby_names|synchronized_standby_slots|restore_command|recovery_target\\w*|promote_trigger_file|wal_init_zero|matriarch\\.\\w+)"
              + " = .*\\n");

  /** The standby's name is in a service file that only the agent's server reads. */
  private static final Pattern SERVICE =
      Pattern.compile(
          "(?md)^(primary_conninfo = .* )service=(matriarch:\\S+|''matriarch:.*?'')(?= )");

  /** Only an agent keeps the {@link HostAddress} current. */
  private static final Pattern ADDRESS =
      Pattern.compile("(?md)^(primary_conninfo = .*) hostaddr=(''[^']*''|[^ ']+)");

  private static final Pattern SOURCE =
      Pattern.compile("(?m)^primary_conninfo = 'host=(\\S+) port=(\\d{1,5}) ");

  /** The server from which a generated file makes a standby stream. */
  public static Optional<Endpoint> source(String generated) {
    return SOURCE
        .matcher(generated)
        .results()
        .findFirst()
        .map(it -> new Endpoint(it.group(1), Integer.parseInt(it.group(2))));
  }

  /** Whether a generated file makes a standby connect under this name. */
  public static boolean connectsAs(String generated, String applicationName) {
    return generated
        .lines()
        .filter(it -> it.startsWith("primary_conninfo = "))
        .anyMatch(it ->
            it.contains(inFile(applicationName, true))
                || it.contains(inFile(applicationName, false)));
  }

  private static String inFile(String applicationName, boolean byService) {
    var quoted = ParameterText.quote(" " + Conninfo.namePair(applicationName, byService) + " ");
    return quoted.substring(2, quoted.length() - 2);
  }

  /** The file, in which {@code more} overrides all other settings. */
  public byte[] read(Map<String, String> more) throws IOException {
    var generated =
        ADDRESS.matcher(new String(RootAccess.read(place.main()), ISO_8859_1)).replaceFirst("$1");
    var base = place.directory().resolve(place.custom().orElse(Path.of(ConfLocation.BASE)));
    var include = bytewise(place.include());
    var own =
        generated.contains(include)
            ? bytewise("include %s\n".formatted(ParameterText.quote(base.toString())))
            : "";
    var settings =
        SERVICE
            .matcher(MANAGED.matcher(generated).replaceAll(""))
            .replaceFirst("$1" + Matcher.quoteReplacement(bytewise(inFile(applicationName, false))))
            .replace(PgConf.HEADER, "")
            .replace(include, "");
    var last = new TreeMap<>(more);
    last.put("hba_file", place.file(ConfLocation.HBA).toString());
    last.put("ident_file", place.file(ConfLocation.IDENT).toString());
    last.put("synchronous_standby_names", "");
    restoreCommand.ifPresent(it -> last.put(PgConf.RESTORE_COMMAND, it));
    return (own
            + "\n# The settings of the former cluster, which override those above.\n"
            + settings
            + bytewise(ParameterText.of(last)))
        .getBytes(ISO_8859_1);
  }
}
