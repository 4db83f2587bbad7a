package dev.matriarch.config.yaml;

import dev.matriarch.config.yaml.YamlValue.Mapping;
import dev.matriarch.config.yaml.YamlValue.Nothing;
import dev.matriarch.config.yaml.YamlValue.Scalar;
import dev.matriarch.config.yaml.YamlValue.Sequence;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.composer.Composer;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.events.CollectionEndEvent;
import org.yaml.snakeyaml.events.CollectionStartEvent;
import org.yaml.snakeyaml.events.Event;
import org.yaml.snakeyaml.events.NodeEvent;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.parser.ParserImpl;
import org.yaml.snakeyaml.reader.StreamReader;
import org.yaml.snakeyaml.resolver.Resolver;

/**
 * Parses YAML 1.1 with anchors and merge keys, as Patroni does, and keeps line numbers.
 *
 * <p>Jackson's YAML reader is not used: it reads an alias as a string, has no merge keys, and drops
 * line numbers from the tree.
 */
public final class YamlDocument {
  /** No-break, typographic and zero-width spaces. */
  private static final Pattern ODD_SPACE =
      Pattern.compile("[\\u00a0\\u1680\\u2000-\\u200b\\u202f\\u205f\\u2060\\u3000]");

  private static final String PASTED =
      "a no-break space or a similar character, which is common in text copied from web pages."
          + " Replace it with an ordinary space.";

  private static final Set<Tag> TYPED = Set.of(Tag.BOOL, Tag.INT, Tag.FLOAT);

  private final Findings findings;
  private final Scalars scalars = new Scalars();
  private final Set<Node> open = new HashSet<>();

  private YamlDocument(Findings findings) {
    this.findings = findings;
  }

  /** The document's keys; empty if it cannot be read, and then the findings say why. */
  public static Optional<Mapping> parse(String text, Findings findings) {
    try {
      var root = compose(text, findings.budget());
      if (root == null || root.getTag().equals(Tag.NULL)) {
        findings.problem("", "", "The file is empty. Specify at least scope, name and restapi.", 0);
        return Optional.empty();
      }
      if (new YamlDocument(findings).value(root, "") instanceof Mapping mapping) {
        return Optional.of(mapping);
      }
      findings.problem(
          "", "", "The file must consist of keys and values, such as 'name: node1'.", 1);
      return Optional.empty();
    } catch (YamlBudget.Exceeded e) {
      findings.problem("", "", String.valueOf(e.getMessage()), e.line);
      return Optional.empty();
    } catch (MarkedYAMLException e) {
      findings.problem("", "", oddSpace(text, e).orElseGet(() -> syntaxError(e)), 0);
      return Optional.empty();
    } catch (YAMLException e) {
      findings.problem(
          "", "", "The file is not valid YAML: it contains non-printable characters.", 0);
      return Optional.empty();
    }
  }

  /** Parses a single YAML value from an environment variable; empty if it is invalid. */
  public static Optional<YamlValue> value(String text, String path, Findings findings) {
    try {
      var root = compose(text, findings.budget());
      return Optional.of(
          root == null ? new Nothing(0) : new YamlDocument(findings).value(root, path));
    } catch (YamlBudget.Exceeded e) {
      findings.problem(path, "", String.valueOf(e.getMessage()), 0);
      return Optional.empty();
    } catch (YAMLException e) {
      return Optional.empty();
    }
  }

  /** The library's limit on aliases is replaced: it does not count what they expand to. */
  static @Nullable Node compose(String text, YamlBudget budget) {
    budget.read(text);
    var options = new LoaderOptions();
    options.setMaxAliasesForCollections(Integer.MAX_VALUE);
    var parser =
        new ParserImpl(new StreamReader(text), options) {
          private int depth;

          @Override
          public Event getEvent() {
            var event = super.getEvent();
            if (event instanceof CollectionStartEvent) {
              depth++;
            } else if (event instanceof CollectionEndEvent) {
              depth--;
            }
            if (event instanceof NodeEvent) {
              budget.parsed(depth, event.getStartMark().getLine() + 1);
            }
            return event;
          }
        };
    return new Composer(parser, new Resolver(), options).getSingleNode();
  }

  /** The parser's own message quotes the line, which may hold a password: it is not used. */
  private static String syntaxError(MarkedYAMLException error) {
    var mark = Optional.ofNullable(error.getProblemMark()).or(() -> context(error));
    var where =
        mark.map(at -> "line %d, column %d".formatted(at.getLine() + 1, at.getColumn() + 1))
            .orElse("an unknown position");
    var reason = Optional.ofNullable(error.getProblem()).orElse("unreadable");
    if (reason.contains("undefined alias")) {
      reason = "a value that begins with * must be quoted";
    } else if (reason.contains("tag")) {
      reason = "a value that begins with ! must be quoted";
    }
    return ("The file is not valid YAML at %s: %s. Check the indentation, and quote values that"
            + " contain special characters.")
        .formatted(where, reason.strip());
  }

  /**
   * Finds the last line before the error with a Unicode space that YAML does not treat as
   * whitespace.
   */
  private static Optional<String> oddSpace(String text, MarkedYAMLException error) {
    var mark = Optional.ofNullable(error.getProblemMark()).or(() -> context(error));
    var lines = text.lines().limit(mark.map(at -> at.getLine() + 1L).orElse(0L)).toList();
    return IntStream.range(0, lines.size())
        .filter(line -> ODD_SPACE.matcher(lines.get(line).replaceFirst("(^|\\s)#.*", "")).find())
        .mapToObj(
            line -> "The file is not valid YAML: line %d contains %s".formatted(line + 1, PASTED))
        .reduce((_, last) -> last);
  }

  private void checkText(ScalarNode node, String path) {
    findings.budget().expanded(node.getValue(), line(node));
    if (!Limits.isUnicode(node.getValue())) {
      findings.problem(
          path, "", "An escape sequence is not a valid Unicode character.", line(node));
    }
    if (node.isPlain() && ODD_SPACE.matcher(node.getValue()).find()) {
      findings.suspicious(path, "", "The text contains " + PASTED, line(node));
    }
  }

  private static Optional<Mark> context(MarkedYAMLException error) {
    return Optional.ofNullable(error.getContextMark());
  }

  private YamlValue value(Node node, String path) {
    var line = line(node);
    findings.budget().expanded(path, open.size() + (node instanceof ScalarNode ? 0 : 1), line);
    if (!open.add(node)) {
      findings.problem(path, "", "The value refers to itself. Remove the alias.", line);
      return new Nothing(line);
    }
    try {
      return switch (node) {
        case ScalarNode scalar -> scalar(scalar, path);
        case SequenceNode sequence -> {
          var values = new ArrayList<YamlValue>();
          for (var child : sequence.getValue()) {
            values.add(value(child, path));
          }
          yield new Sequence(List.copyOf(values), line);
        }
        case MappingNode mapping -> new Mapping(entries(mapping, path), line);
        default -> throw new IllegalStateException("unknown YAML node " + node.getNodeId());
      };
    } finally {
      open.remove(node);
    }
  }

  private YamlValue scalar(ScalarNode node, String path) {
    var tag = node.getTag();
    var text = node.getValue();
    checkText(node, path);
    if (tag.equals(Tag.NULL)) {
      return new Nothing(line(node));
    }
    if (TYPED.contains(tag) && text.length() <= Limits.NUMBER_LENGTH) {
      return new Scalar(scalars.of(node), text, line(node));
    }
    if (!tag.getValue().startsWith(Tag.PREFIX)) {
      var shown = Findings.isSecret(path) ? "" : tag.getValue();
      findings.problem(
          path,
          shown,
          "YAML tags are not supported. Remove the tag, or quote the value.",
          line(node));
    }
    return new Scalar(text, text, line(node));
  }

  private Map<String, YamlValue> entries(MappingNode node, String path) {
    var own = new LinkedHashMap<String, YamlValue>();
    var merged = new LinkedHashMap<String, YamlValue>();
    for (var tuple : node.getValue()) {
      if (tuple.getKeyNode().getTag().equals(Tag.MERGE)) {
        merge(tuple, path).forEach(merged::putIfAbsent);
      } else if (tuple.getKeyNode() instanceof ScalarNode key) {
        var below = path.isEmpty() ? key.getValue() : path + "." + key.getValue();
        checkText(key, below);
        if (own.put(key.getValue(), value(tuple.getValueNode(), below)) != null) {
          findings.warn(
              "%s is specified twice, again on line %d: the last value is used. Remove one of them."
                  .formatted(below, line(key)));
        }
      } else {
        findings.problem(path, "", "A key must be a plain string.", line(tuple.getKeyNode()));
      }
    }
    merged.forEach(own::putIfAbsent);
    return own;
  }

  private Map<String, YamlValue> merge(NodeTuple tuple, String path) {
    var entries = new LinkedHashMap<String, YamlValue>();
    switch (value(tuple.getValueNode(), path)) {
      case Mapping(var from, _) -> entries.putAll(from);
      case Sequence(var values, _) ->
          values.forEach(value -> {
            if (value instanceof Mapping(var from, _)) {
              from.forEach(entries::putIfAbsent);
            }
          });
      case Scalar(_, _, var line) ->
          findings.problem(path, "<<", "Only a section can be merged, as in '<<: *name'.", line);
      case Nothing _ -> {}
    }
    return entries;
  }

  private static int line(Node node) {
    return node.getStartMark() == null ? 0 : node.getStartMark().getLine() + 1;
  }

  /** YAML's own rules of what is a number or a boolean. */
  private static final class Scalars extends SafeConstructor {
    Scalars() {
      super(new LoaderOptions());
    }

    Object of(ScalarNode node) {
      try {
        var value = constructDocument(node);
        var number = value instanceof Double real && !Double.isFinite(real);
        return value == null || number ? node.getValue() : value;
      } catch (YAMLException | NumberFormatException e) {
        return node.getValue();
      }
    }
  }
}
