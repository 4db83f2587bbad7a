package dev.matriarch.app.client;

import dev.matriarch.protocol.response.ClusterReport;
import java.io.PrintWriter;
import java.util.List;
import picocli.CommandLine.Option;

/** The option {@code --force}, and the confirmation that it skips. */
public final class Consent {
  @Option(names = "--force", description = "Do not ask for confirmation.")
  private boolean force;

  public Consent() {}

  /** For a command that declares {@code --force} itself, with another description. */
  public Consent(boolean force) {
    this.force = force;
  }

  public boolean isForced() {
    return force;
  }

  /**
   * Asks a yes or no question, unless forced.
   *
   * @throws CliFailure with {@code refusal} if the answer is no
   */
  public void require(String question, String refusal, PrintWriter out) {
    if (!force && !new Prompt(out).confirm(question)) {
      throw new CliFailure(refusal);
    }
  }

  /** As {@link #require}, in {@code patronictl}'s words for an action on members. */
  public void requireFor(String action, List<ClusterReport.Member> members, PrintWriter out) {
    var names = String.join(", ", members.stream().map(ClusterReport.Member::name).toList());
    require(
        "Are you sure you want to %s members %s?".formatted(action, names),
        "Aborting " + action,
        out);
  }
}
