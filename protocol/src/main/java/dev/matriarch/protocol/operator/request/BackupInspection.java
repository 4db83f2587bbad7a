package dev.matriarch.protocol.operator.request;

/** Reads the backups on the member that receives it, and changes neither them nor the cluster. */
public enum BackupInspection implements OperatorRequest {
  /** Lists the backups, and the times that a restore can reach. */
  LIST,
  /** Finds the end of the WAL archive. */
  ARCHIVE_END,
  /** Starts a restore test, or joins the running one. */
  TEST
}
