package dev.matriarch.app.cli.restart;

import picocli.CommandLine.Option;

/** The option {@code --role} of commands for several members. */
public final class RoleOption {
  @Option(
      names = {"-r", "--role"},
      paramLabel = "ROLE",
      description = "Only members with this role: ${COMPLETION-CANDIDATES}.")
  private ChosenMembers.Role role = ChosenMembers.Role.ANY;

  public ChosenMembers.Role get() {
    return role;
  }
}
