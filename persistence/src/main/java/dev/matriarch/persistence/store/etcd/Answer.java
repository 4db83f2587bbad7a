package dev.matriarch.persistence.store.etcd;

import com.fasterxml.jackson.databind.JsonNode;

/** What a member of etcd answered to one request. */
sealed interface Answer {
  /** It is done. */
  record Done(JsonNode content) implements Answer {}

  /** Who asks has to log in, or to do so again; nothing is done. */
  record LoginNeeded(String text) implements Answer {}

  /** Etcd has no users, so nobody can log in. */
  record NoUsers() implements Answer {}

  /** There is no such lease; nothing is done. */
  record LeaseGone() implements Answer {}

  /** The database has reached its quota. */
  record Full() implements Answer {}

  /**
   * This member does not help; another one may.
   *
   * @param untouched nothing is done, for sure
   */
  record Unable(String text, boolean untouched) implements Answer {}

  /**
   * Nothing is done, and asking again leads to the same.
   *
   * @param sentence why, and what to do about it
   */
  record Refused(String sentence) implements Answer {}
}
