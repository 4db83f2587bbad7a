package dev.matriarch.multijvm.store;

import dev.matriarch.multijvm.os.Program;
import picocli.CommandLine.Command;

/** The main class of {@code multi-jvm-tests/takeover}. */
@Command(
    name = "multi-jvm-tests/takeover",
    usageHelpWidth = 120,
    description = {
      "Replaces the agents of a cluster that Patroni runs on etcd one after the other, under"
          + " writes,",
      "and one of them back again. Says what each step cost the clients. Needs root.",
      ""
    },
    footer = {"", "Exit status: 0 all is well, 1 something is not, 2 used wrongly."})
final class Takeover extends Program {
  private Takeover() {}

  public static void main(String[] words) {
    main(new Takeover(), words);
  }

  @Override
  public Integer call() {
    var problems = TakeoverRun.run(this::say);
    problems.forEach(it -> say("PROBLEM: " + it));
    say(problems.isEmpty() ? "all is well" : "NOT well");
    return problems.isEmpty() ? 0 : 1;
  }
}
