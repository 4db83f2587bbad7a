package dev.matriarch.protocol.record;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;

/**
 * The identity of a voter state file. A recreated file has a new ID, and its node has no vote until
 * the record names that ID, because it could break the promises that it has forgotten.
 */
public record StoreId(@JsonValue String value) {
  /** For a configured member that has never replied. It matches no real file. */
  public static final StoreId UNKNOWN = new StoreId("");

  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  public StoreId {}

  @Override
  public String toString() {
    return value;
  }
}
