package dev.matriarch.config.yaml;

import dev.matriarch.config.yaml.YamlValue.Mapping;
import dev.matriarch.config.yaml.YamlValue.Nothing;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.DumperOptions.FlowStyle;
import org.yaml.snakeyaml.DumperOptions.NonPrintableStyle;
import org.yaml.snakeyaml.DumperOptions.ScalarStyle;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.CollectionNode;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.representer.Representer;

/**
 * The text of a configuration file, edited by key. An edit changes only the characters of its key,
 * so comments, order and quoting stay.
 *
 * <p>{@link #values} and {@link #rewriting} accept whatever an operator wrote. The methods that add
 * or remove keys are for generated text: in block style, and without aliases. A path has dots
 * between its keys, and a new value has JSON's types.
 */
public record YamlText(String text) {
  /**
   * A scalar that is the value of a key.
   *
   * @param written as in the file, with its quotes
   */
  public record Value(String path, String text, String written) {}

  private record Placed(Value value, int end) {}

  public YamlValue at(String path) {
    YamlValue value = YamlDocument.parse(text, new Findings()).orElseThrow();
    for (var key : keys(path)) {
      value =
          value instanceof Mapping(var entries, _)
              ? entries.getOrDefault(key, new Nothing(0))
              : new Nothing(0);
    }
    return value;
  }

  /** None if the text is not valid YAML, which the settings loader reports. */
  public List<Value> values() {
    return placed().stream().map(Placed::value).toList();
  }

  /**
   * Replaces each of the {@link #values}.
   *
   * @param change returns YAML, such as {@link Value#written} or the result of {@link #written}
   */
  public YamlText rewriting(Function<Value, String> change) {
    var result = new StringBuilder(text);
    for (var it : placed().reversed()) {
      result.replace(it.end - it.value.written.length(), it.end, change.apply(it.value));
    }
    return new YamlText(result.toString());
  }

  /** Sets a key. A new one comes last in its section. */
  public YamlText with(String path, Object value) {
    return with(keys(path), value);
  }

  public YamlText without(String path) {
    return without(keys(path));
  }

  /** Applies a JSON merge patch: sections are merged, and {@code null} removes a key. */
  public YamlText merging(Map<String, ?> patch) {
    return merging(List.of(), patch);
  }

  /** Adds a comment to the line of an existing key. */
  public YamlText commenting(String path, String comment) {
    var end = lineEnd(index(entry(keys(path)).orElseThrow().getKeyNode().getEndMark()));
    return splice(end, end, "  # " + comment);
  }

  /** The YAML for a value, without a final line break. A string is quoted where necessary. */
  public static String written(Object value) {
    var style = new DumperOptions();
    style.setDefaultFlowStyle(FlowStyle.BLOCK);
    style.setSplitLines(false);
    style.setDereferenceAliases(true);
    style.setNonPrintableStyle(NonPrintableStyle.ESCAPE);
    var representer =
        new Representer(style) {
          // Escapes line breaks, so that indenting the result does not change the string.
          @Override
          protected Node representScalar(Tag tag, String scalar, @Nullable ScalarStyle quotes) {
            return super.representScalar(
                tag, scalar, scalar.matches("(?s).*\\R.*") ? ScalarStyle.DOUBLE_QUOTED : quotes);
          }
        };
    return new Yaml(representer, style).dump(value).replaceFirst("\n\\z", "");
  }

  private YamlText merging(List<String> section, Map<?, ?> patch) {
    var result = this;
    for (var change : patch.entrySet()) {
      var path =
          Stream.concat(section.stream(), Stream.of(String.valueOf(change.getKey()))).toList();
      result =
          switch (change.getValue()) {
            case null -> result.without(path);
            case Map<?, ?> below -> result.withSection(path).merging(path, below);
            case Object value -> result.with(path, value);
          };
    }
    return result;
  }

  private YamlText withSection(List<String> path) {
    return section(path).isPresent() ? this : with(path, Map.of());
  }

  private YamlText with(List<String> path, Object value) {
    var parent = path.subList(0, path.size() - 1);
    var keyed = Map.of(path.getLast(), value);
    var siblings = section(parent).map(MappingNode::getValue).orElse(List.of());
    if (siblings.isEmpty()) {
      return with(parent, keyed);
    }
    var newLine = "\n" + " ".repeat(siblings.getFirst().getKeyNode().getStartMark().getColumn());
    var lines = written(keyed).lines().collect(Collectors.joining(newLine));
    var old = entry(path);
    if (old.isPresent()) {
      return splice(
          index(old.get().getKeyNode().getStartMark()), end(old.get().getValueNode()), lines);
    }
    var end = lineEnd(end(siblings.getLast().getValueNode()));
    return splice(end, end, (parent.isEmpty() ? "\n" : "") + newLine + lines);
  }

  private YamlText without(List<String> path) {
    var old = entry(path);
    if (old.isEmpty()) {
      return this;
    }
    var parent = path.subList(0, path.size() - 1);
    if (section(parent).orElseThrow().getValue().size() == 1) {
      return with(parent, Map.of());
    }
    var start = text.lastIndexOf('\n', index(old.get().getKeyNode().getStartMark()));
    return splice(Math.max(0, start), lineEnd(end(old.get().getValueNode())), "");
  }

  private Optional<MappingNode> section(List<String> path) {
    var node = path.isEmpty() ? root() : entry(path).map(NodeTuple::getValueNode);
    return node.filter(MappingNode.class::isInstance).map(MappingNode.class::cast);
  }

  private Optional<NodeTuple> entry(List<String> path) {
    return section(path.subList(0, path.size() - 1)).stream()
        .flatMap(it -> it.getValue().stream())
        .filter(it ->
            it.getKeyNode() instanceof ScalarNode key && key.getValue().equals(path.getLast()))
        .findFirst();
  }

  private Optional<Node> root() {
    return Optional.ofNullable(YamlDocument.compose(text, new Findings().budget()));
  }

  /** In the order of the text. */
  private List<Placed> placed() {
    var found = new ArrayList<Placed>();
    try {
      root().ifPresent(it -> collect(it, "", new HashSet<>(), found));
    } catch (YAMLException | YamlBudget.Exceeded _) {
      return List.of();
    }
    return found.stream().sorted(Comparator.comparingInt(Placed::end)).toList();
  }

  /** An alias is the node of its anchor, and is visited once. */
  private void collect(Node node, String path, Set<Node> visited, List<Placed> found) {
    if (!visited.add(node)) {
      return;
    }
    if (node instanceof ScalarNode scalar) {
      var end = end(scalar);
      var written =
          text.substring(index(scalar.getStartMark()), end).replaceFirst("^([&!]\\S*\\s+)+", "");
      found.add(new Placed(new Value(path, scalar.getValue(), written), end));
    } else if (node instanceof MappingNode mapping) {
      for (var entry : mapping.getValue()) {
        if (entry.getKeyNode() instanceof ScalarNode key) {
          collect(entry.getValueNode(), Origins.below(path, key.getValue()), visited, found);
        }
      }
    }
  }

  /**
   * The parser ends a block after the comments that follow it, and a literal after its line break.
   */
  private int end(Node node) {
    return switch (node) {
      case MappingNode block when isBlock(block) -> end(block.getValue().getLast().getValueNode());
      case SequenceNode block when isBlock(block) -> end(block.getValue().getLast());
      default -> {
        var end = index(node.getEndMark());
        yield text.startsWith("\n", end - 1) ? end - 1 : end;
      }
    };
  }

  private static boolean isBlock(CollectionNode<?> node) {
    return node.getFlowStyle() != FlowStyle.FLOW;
  }

  private int index(Mark mark) {
    return text.offsetByCodePoints(0, mark.getIndex());
  }

  private int lineEnd(int index) {
    var end = text.indexOf('\n', index);
    return end < 0 ? text.length() : end;
  }

  private YamlText splice(int start, int end, String replacement) {
    return new YamlText(text.substring(0, start) + replacement + text.substring(end));
  }

  private static List<String> keys(String path) {
    return List.of(path.split("\\.", -1));
  }

  /** The text has passwords. */
  @Override
  public String toString() {
    return "a configuration file";
  }
}
