package dev.matriarch.app;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Stack;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Moves the FILE of {@link ConfigurationOptions} behind its option. Patroni takes it anywhere on
 * the command line, as in {@code --validate-config -i FILE}.
 */
final class FileArgument implements IParameterPreprocessor {
  private static final List<String> OPTIONS =
      List.of("--validate-config", "--generate-config", "--generate-sample-config");

  @Override
  public boolean preprocess(
      Stack<String> stack, CommandSpec command, @Nullable ArgSpec none, Map<String, Object> info) {
    var words = stack.reversed();
    var option = words.stream().filter(OPTIONS::contains).findFirst();
    for (var index = 0; option.isPresent() && index < words.size(); index++) {
      var isValue = index > 0 && needsValue(command, words.get(index - 1));
      if (!isValue && !words.get(index).startsWith("-")) {
        var file = words.remove(index);
        words.add(words.indexOf(option.get()) + 1, file);
        break;
      }
    }
    return false;
  }

  private static boolean needsValue(CommandSpec command, String word) {
    return Optional.ofNullable(command.optionsMap().get(word))
        .filter(it -> it.arity().min() > 0)
        .isPresent();
  }
}
