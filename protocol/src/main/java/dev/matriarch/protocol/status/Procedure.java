package dev.matriarch.protocol.status;

/** A command that replaces the cluster's data. A member runs one at a time. */
public enum Procedure {
  ACCEPT_DATA("accept-data"),
  RESTORE("restore"),
  UPGRADE("upgrade"),
  REVERT("upgrade --revert");

  private final String command;

  Procedure(String command) {
    this.command = command;
  }

  /** As in {@link MemberStatus#procedure}. */
  public String command() {
    return command;
  }

  /**
   * Whether it may begin while another member runs {@code other}. Several members can take part in
   * one command, and a revert need not wait for the statistics of its upgrade.
   */
  public boolean mayRunBeside(String other) {
    return other.equals(command) || (this == REVERT && other.equals(UPGRADE.command));
  }

  /** A sentence whose subject, the member, is left out. */
  public static String describe(String command) {
    return "is running `matriarch %s`".formatted(command);
  }
}
