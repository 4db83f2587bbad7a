package dev.matriarch.protocol.postgres;

import com.fasterxml.jackson.annotation.JsonValue;

/** The state of a PostgreSQL instance, with the names and numbers that monitoring relies on. */
public enum PgState {
  INITIALIZING("initializing new cluster"),
  INITDB_FAILED("initdb failed"),
  RUNNING_CUSTOM_BOOTSTRAP("running custom bootstrap script"),
  CUSTOM_BOOTSTRAP_FAILED("custom bootstrap failed"),
  CREATING_REPLICA("creating replica"),
  RUNNING("running"),
  STARTING("starting"),
  STARTING_AFTER_CUSTOM_BOOTSTRAP("starting after custom bootstrap"),
  START_FAILED("start failed"),
  RESTARTING("restarting"),
  RESTART_FAILED("restart failed"),
  STOPPING("stopping"),
  STOPPED("stopped"),
  STOP_FAILED("stop failed"),
  CRASHED("crashed");

  private final String text;

  PgState(String text) {
    this.text = text;
  }

  /** The displayed name. Metrics use the ordinal. */
  @JsonValue
  public String text() {
    return text;
  }
}
