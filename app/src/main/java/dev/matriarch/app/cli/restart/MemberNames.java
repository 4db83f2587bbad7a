package dev.matriarch.app.cli.restart;

import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Parameters;

/** The member names of commands that apply to all members by default. */
public final class MemberNames {
  @Parameters(
      arity = "0..*",
      paramLabel = "MEMBER",
      description = "Only these members (default: all), optionally after the cluster name.")
  private List<String> names = new ArrayList<>();

  /** As they were given; the first may be the cluster name. */
  public List<String> get() {
    return names;
  }
}
