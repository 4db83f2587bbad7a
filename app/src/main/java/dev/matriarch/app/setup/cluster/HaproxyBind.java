package dev.matriarch.app.setup.cluster;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.config.yaml.ListenAddress;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Option;

/**
 * The address on which HAProxy accepts clients. The members see only HAProxy's own address, so
 * {@code pg_hba} admits whoever can reach this one.
 */
public record HaproxyBind(String address) {
  public static final HaproxyBind LOOPBACK = new HaproxyBind("127.0.0.1");
  public static final HaproxyBind ALL = new HaproxyBind("*");

  private static final Pattern ADDRESS = Pattern.compile("(?m)^([ \t]*bind +)(\\S*)(:500\\d)\\b");

  /** The option of the commands that write HAProxy's file. */
  public static final class Choice {
    @Option(
        names = "--haproxy-bind",
        paramLabel = "ADDRESS",
        description =
            "The IP address on which HAProxy accepts clients, or 0.0.0.0 or :: for all (default:"
                + " 127.0.0.1). pg_hba admits every host that reaches it.")
    private Optional<String> address = Optional.empty();

    public Optional<HaproxyBind> given() {
      return address.map(it -> {
        if (!it.equals(ALL.address()) && ListenAddress.literal(it).isEmpty()) {
          throw new CliFailure(
              "--haproxy-bind: \"%s\" is not an IP address. Use 0.0.0.0 for all addresses."
                  .formatted(it));
        }
        return new HaproxyBind(it);
      });
    }
  }

  /** The choice that an existing file records, so that a new one can keep it. */
  public static HaproxyBind in(String configuration) {
    var found = ADDRESS.matcher(configuration).results().map(it -> it.group(2)).distinct().toList();
    if (found.size() > 1) {
      throw new CliFailure(
          "its ports listen on different addresses: %s.".formatted(String.join(", ", found)));
    }
    return found.stream().map(HaproxyBind::new).findAny().orElse(LOOPBACK);
  }

  /** Leaves the statistics page on loopback. */
  public String applyTo(String configuration) {
    return ADDRESS
        .matcher(configuration)
        .replaceAll(it -> Matcher.quoteReplacement(it.group(1) + address + it.group(3)));
  }
}
