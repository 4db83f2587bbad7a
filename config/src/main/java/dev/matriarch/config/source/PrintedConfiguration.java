package dev.matriarch.config.source;

import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.Origin;
import dev.matriarch.config.yaml.Origins;
import dev.matriarch.config.yaml.YamlValue;
import dev.matriarch.config.yaml.YamlValue.Mapping;
import dev.matriarch.config.yaml.YamlValue.Nothing;
import dev.matriarch.config.yaml.YamlValue.Scalar;
import dev.matriarch.config.yaml.YamlValue.Sequence;
import java.io.StringWriter;
import java.util.List;
import java.util.Optional;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.DumperOptions.FlowStyle;
import org.yaml.snakeyaml.DumperOptions.ScalarStyle;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.comments.CommentLine;
import org.yaml.snakeyaml.comments.CommentType;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;

/** Prints the merged configuration as YAML. */
public final class PrintedConfiguration {
  private final Origins origins;
  private final boolean hidesSecrets;

  private PrintedConfiguration(Origins origins, boolean hidesSecrets) {
    this.hidesSecrets = hidesSecrets;
    this.origins = origins;
  }

  /**
   * Returns the YAML, with secrets hidden. A value from a variable or from one of several files has
   * a comment with its origin.
   */
  public static Optional<String> of(ConfigurationSource source) {
    var findings = new Findings();
    return source
        .read(findings)
        .map(it -> text(new PrintedConfiguration(findings.origins(), true).node(it, "")));
  }

  /** The YAML for a configuration file, including its secrets. */
  public static String withSecrets(Mapping document) {
    return text(new PrintedConfiguration(new Findings().origins(), false).node(document, ""));
  }

  private static String text(Node root) {
    var style = new DumperOptions();
    style.setDefaultFlowStyle(FlowStyle.BLOCK);
    style.setSplitLines(false);
    style.setProcessComments(true);
    var text = new StringWriter();
    new Yaml(style).serialize(root, text);
    return text.toString();
  }

  private Node node(YamlValue value, String path) {
    return switch (value) {
      case Mapping(var entries, _) ->
          new MappingNode(
              Tag.MAP,
              entries.entrySet().stream()
                  .map(it -> {
                    var below = Origins.below(path, it.getKey());
                    return new NodeTuple(scalar(it.getKey(), Tag.STR), node(it.getValue(), below));
                  })
                  .toList(),
              entries.isEmpty() ? FlowStyle.FLOW : FlowStyle.BLOCK);
      case Sequence(var values, _) ->
          new SequenceNode(
              Tag.SEQ,
              values.stream().map(it -> node(it, path)).toList(),
              values.isEmpty() ? FlowStyle.FLOW : FlowStyle.BLOCK);
      case Nothing _ -> scalar("", Tag.NULL);
      case Scalar(var json, var text, _) -> {
        var shown = hidesSecrets ? Secrets.hidden(path, text) : text;
        var node = scalar(shown, shown.equals(text) ? tag(json) : Tag.STR);
        origins
            .exactly(path)
            .map(Origin::name)
            .ifPresent(it ->
                node.setInLineComments(
                    List.of(new CommentLine(null, null, " " + it, CommentType.IN_LINE))));
        yield node;
      }
    };
  }

  private static ScalarNode scalar(String text, Tag tag) {
    return new ScalarNode(
        tag, text, null, null, text.contains("\n") ? ScalarStyle.LITERAL : ScalarStyle.PLAIN);
  }

  private static Tag tag(Object json) {
    return switch (json) {
      case Boolean _ -> Tag.BOOL;
      case Double _ -> Tag.FLOAT;
      case Number _ -> Tag.INT;
      default -> Tag.STR;
    };
  }
}
