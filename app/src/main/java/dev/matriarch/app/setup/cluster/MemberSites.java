package dev.matriarch.app.setup.cluster;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.config.section.TagsSection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Reads the values of {@code init --site}. */
final class MemberSites {
  private MemberSites() {}

  /**
   * Returns the site of each member.
   *
   * @throws CliFailure unless each has exactly one
   */
  static Map<Member, String> parse(List<String> values, List<Member> members) {
    var sites = new HashMap<Member, String>();
    for (var value : values) {
      var parts = value.split("=", 2);
      if (parts.length < 2 || !TagsSection.SITE.matcher(parts[0]).matches()) {
        throw new CliFailure(
            ("--site: \"%s\" is not valid. Use the form east=node1,node2. A site's name has at most"
                    + " 63 letters, digits, dots, hyphens and underscores.")
                .formatted(value));
      }
      for (var word : parts[1].split(",", -1)) {
        if (sites.put(find(word.strip(), members), parts[0]) != null) {
          throw new CliFailure("--site: %s is listed twice.".formatted(word));
        }
      }
    }
    for (var member : members) {
      if (!sites.containsKey(member)) {
        throw new CliFailure("--site: %s has no site. List every member.".formatted(member));
      }
    }
    return sites;
  }

  private static Member find(String word, List<Member> members) {
    return members.stream()
        .filter(it -> it.name().equals(word) || it.host().equalsIgnoreCase(word))
        .findFirst()
        .orElseThrow(() ->
            new CliFailure(
                "--site: \"%s\" is not one of the members %s.".formatted(word, members)));
  }
}
