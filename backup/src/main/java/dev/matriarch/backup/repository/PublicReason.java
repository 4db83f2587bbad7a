package dev.matriarch.backup.repository;

import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The parts of pgBackRest's error that any client may see. Only known phrases pass, because the
 * rest can quote a line of a file, the value of an option, or a signed request.
 */
final class PublicReason {
  private static final String OPTION = "'[a-z][a-z0-9-]{0,60}'";
  private static final String PATH = "'/[^'\\p{Cntrl}]{0,500}'";
  private static final String CAUSE = "(: \\[-?\\d+] [A-Za-z /]+)?";

  private static final List<Pattern> PHRASES =
      List.of(
              "(?<= )requires option: [a-z0-9-]+",
              "option "
                  + OPTION
                  + " (cannot be set multiple times|not valid without option "
                  + OPTION
                  + ")",
              "(?<=' is )(not valid|not allowed|out of range) for (option )?"
                  + OPTION
                  + "( option)?",
              "RFC-2818 forbids dots in wildcard matches",
              "HTTP request failed with \\d{3}( \\([A-Za-z ]+\\))?",
              "(?<=<Code>)[A-Za-z]{1,60}(?=</Code>)",
              "unable to (connect to|get address for) '[\\w.:\\[\\] ()-]+'" + CAUSE,
              "unable to verify certificate presented by '[\\w.:\\[\\] ()-]+'" + CAUSE,
              "unable to find hostname '[\\w.-]+' in certificate",
              "unexpected control version = \\d+",
              "new backup label '[\\dFDI_-]+' is not later than latest backup label '[\\w.-]+'",
              // These errors quote only paths, versions and positions: a mismatch of the archive,
              // the backups or the server, a duplicate in the archive, a stop file, and a link.
              "(?<=ERROR: \\[0(44|45|51|58|62|70)]: )\\P{Cntrl}{1,500}",
              "unable to [a-z ]+ missing [a-z/]+ " + PATH,
              "unable to [a-z /]+ "
                  + PATH
                  + "[a-z ]*: (\\[\\d+] )?[A-Z][A-Za-z /]+"
                  + "|(?<=\\d] )(Permission denied|No space left on device|Read-only file"
                  + " system|Disk quota exceeded|Stale file handle|Input/output error)")
          .stream()
          .map(Pattern::compile)
          .toList();

  private PublicReason() {}

  static Optional<String> of(String error) {
    var reason =
        PHRASES.stream()
            .flatMap(it -> it.matcher(error).results().limit(1))
            .map(MatchResult::group)
            .collect(Collectors.joining(", "));
    return reason.isEmpty() ? Optional.empty() : Optional.of(reason);
  }
}
