package dev.matriarch.protocol.postgres;

/** Why a new session fails. This decides whether the agent reports, restarts or fails over. */
public enum LoginFault {
  /** The server is down, starting or stopping, which the rules for its process handle. */
  NOT_SERVING,

  /** It rejects the agent's role, password or database. Clients may not be affected. */
  REFUSED,

  /** It lacks connections, memory or CPU time. The load would follow a failover. */
  OVERLOADED,

  DISK_FULL,

  /** It does not answer in time, perhaps because of its disk. */
  SILENT,

  /** A library that each session loads is not installed on this host. */
  MISSING_LIBRARY,

  /** An internal error, as after its shared memory was removed. */
  BROKEN,

  /** A file that each session reads is damaged or missing. */
  DAMAGED;

  /**
   * Classifies an error (PostgreSQL documentation, "PostgreSQL Error Codes").
   *
   * @param sourceFile the server's source file that raised it. One code covers every missing file,
   *     and messages are translated
   * @param namesPath whether it names a file or directory of the data. A lost or inaccessible one
   *     has the same code as a dropped database or a revoked privilege, which all members share
   */
  public static LoginFault of(String sqlState, String sourceFile, boolean namesPath) {
    return switch (sqlState) {
      case "53100" -> DISK_FULL;
      case "57014" -> SILENT;
      case "08004" -> REFUSED;
      case "XX001", "XX002" -> DAMAGED;
      case "3D000", "22023", "42809" -> namesPath ? DAMAGED : REFUSED;
      case "42501" -> namesPath ? BROKEN : REFUSED;
      case "58P01" ->
          switch (sourceFile) {
            case "dfmgr.c" -> MISSING_LIBRARY;
            case "md.c" -> DAMAGED;
            default -> namesPath ? DAMAGED : BROKEN;
          };
      default ->
          switch (sqlState.length() < 2 ? "" : sqlState.substring(0, 2)) {
            case "53" -> OVERLOADED;
            case "57", "08" -> NOT_SERVING;
            case "58", "XX" -> BROKEN;
            default -> REFUSED;
          };
    };
  }

  /** Whether no client gets a session here, although another member might serve it. */
  public boolean isOutage() {
    return switch (this) {
      case NOT_SERVING, REFUSED, OVERLOADED -> false;
      case DISK_FULL, SILENT, MISSING_LIBRARY, BROKEN, DAMAGED -> true;
    };
  }

  public boolean needsRestart() {
    return this == BROKEN || this == DAMAGED;
  }

  /** Whether it shows that the server is alive. */
  public boolean isAnswer() {
    return this != NOT_SERVING && this != SILENT;
  }
}
