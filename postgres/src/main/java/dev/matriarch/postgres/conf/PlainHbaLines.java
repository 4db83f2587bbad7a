package dev.matriarch.postgres.conf;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The lines of {@code pg_hba.conf} that admit other hosts without TLS. */
public final class PlainHbaLines {
  private PlainHbaLines() {}

  public static long count(List<String> lines) {
    var rules = rules(String.join("\n", lines));
    return rules.takeWhile(it -> !rejectsAll(it)).filter(PlainHbaLines::admitsPlain).count();
  }

  /**
   * The same lines, with {@code hostssl} in place of {@code host} in each such line. Other types
   * stay, because they would then admit new clients.
   */
  public static List<String> requiringTls(List<String> lines) {
    return lines.stream()
        .map(entry ->
            entry
                .lines()
                .map(line ->
                    rules(line).anyMatch(PlainHbaLines::admitsPlain)
                        ? line.replaceFirst("^(\\s*)host\\b", "$1hostssl")
                        : line)
                .collect(Collectors.joining("\n")))
        .toList();
  }

  private static Stream<HbaRule> rules(String text) {
    return HbaRule.records(text).stream().flatMap(it -> HbaRule.parse(it).stream());
  }

  private static boolean rejectsAll(HbaRule rule) {
    return rule.type().equals("hostnossl")
        && rule.isReject()
        && rule.databases().containsAll(List.of("all", "replication"))
        && rule.users().contains("all")
        && rule.address().contains("all");
  }

  private static boolean admitsPlain(HbaRule rule) {
    return rule.isRemote()
        && !rule.isReject()
        && !Set.of("hostssl", "hostgssenc").contains(rule.type());
  }
}
