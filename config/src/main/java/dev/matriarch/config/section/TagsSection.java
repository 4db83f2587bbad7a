package dev.matriarch.config.section;

import dev.matriarch.config.dynamic.JsonSize;
import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.Limits;
import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.config.yaml.Section;
import dev.matriarch.config.yaml.YamlValue;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** Reads {@code tags}: any names, of which some have a meaning. */
public final class TagsSection {
  public static final Set<String> FLAGS =
      Set.of("nofailover", "noloadbalance", "clonefrom", "nosync", "nostream");

  /** Maps each flag to the priority tag whose value 0 means the same. */
  public static final SortedMap<String, String> PRIORITY_TAGS =
      new TreeMap<>(Map.of("nofailover", "failover_priority", "nosync", "sync_priority"));

  public static final Pattern SITE = Pattern.compile("[\\p{L}\\p{N}._-]{1,63}");

  private TagsSection() {}

  public static Tags read(Section root, Findings findings) {
    var section = root.sectionOrEmpty("tags");
    var values = new LinkedHashMap<String, Object>();
    section.known("replicatefrom", "text");
    for (var key : section.keys()) {
      if (FLAGS.contains(key)) {
        section.flag(key).ifPresent(flag -> values.put(key, flag));
      } else if (PRIORITY_TAGS.containsValue(key)) {
        priority(section, key, findings).ifPresent(number -> values.put(key, number));
      } else if (section.value(key).isPresent()) {
        switch (section.value(key).get()) {
          case YamlValue.Scalar(var json, _, _) -> values.put(key, json);
          case YamlValue.Nothing _ -> {}
          case YamlValue.Mapping _, YamlValue.Sequence _ ->
              section.problem(key, "Specify a single value: a string, a number, true or false.");
        }
      }
    }
    PRIORITY_TAGS.forEach((flag, number) -> warnOfConflict(values, flag, number, findings));
    values
        .entrySet()
        .removeIf(tag ->
            tag.getValue().equals(false)
                && FLAGS.contains(tag.getKey())
                && !(PRIORITY_TAGS.containsKey(tag.getKey())
                    && section.mentions(PRIORITY_TAGS.get(tag.getKey()))));

    checkSize(JsonSize.of(values), findings);
    return new Tags(values, site(root));
  }

  private static Optional<String> site(Section root) {
    var site = root.text("site").map(String::strip).filter(it -> !it.isEmpty());
    if (site.filter(it -> !SITE.matcher(it).matches()).isPresent()) {
      root.problem(
          "site", "Specify a name of at most 63 letters, digits, dots, hyphens and underscores.");
    }
    return site;
  }

  /**
   * Warns about an invalid {@code replicatefrom}, which must not prevent startup.
   *
   * @param members empty with etcd, where the file lists none
   */
  public static void checkSource(Tags tags, NodeId self, Set<NodeId> members, Findings findings) {
    tags.replicateFrom()
        .filter(it -> it.equals(self) || !(members.isEmpty() || members.contains(it)))
        .ifPresent(it ->
            findings.warn(
                "tags.replicatefrom is '%s', which is not another member of the cluster: this member streams from the leader"
                    .formatted(it)));
  }

  private static void checkSize(JsonSize size, Findings findings) {
    var excess = size.beyond(JsonSize.TAGS).map(it -> "The section has " + it + ".");
    if (size.bytes() > Limits.TAGS_BYTES_SENDABLE) {
      excess.ifPresent(it -> findings.problem("tags", "", it, 0));
    } else {
      excess.ifPresent(it -> findings.suspicious("tags", "", it, 0));
    }
  }

  private static Optional<Object> priority(Section section, String key, Findings findings) {
    section.known(key, "whole number");
    var json = section.value(key).flatMap(YamlValue::toJson);
    var number = json.flatMap(Quantity::integer).map(n -> (Object) Math.clamp(n, -9999, 9999));
    if (json.isPresent() && number.isEmpty()) {
      findings.warn("tags.%s is not an integer: 1 is used instead".formatted(key));
    }
    return number;
  }

  private static void warnOfConflict(
      Map<String, Object> values, String flag, String number, Findings findings) {
    if (values.get(flag) instanceof Boolean never
        && values.get(number) instanceof Integer priority
        && never == priority > 0) {
      findings.warn(
          "tags.%s: %s and tags.%s: %d contradict each other; %s takes precedence. Remove one of them."
              .formatted(flag, never, number, priority, flag));
    }
  }
}
