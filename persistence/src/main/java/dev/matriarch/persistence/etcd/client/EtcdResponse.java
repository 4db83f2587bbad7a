package dev.matriarch.persistence.etcd.client;

import com.fasterxml.jackson.databind.JsonNode;

/** An etcd member's response to one request. */
sealed interface EtcdResponse {
  /** The request succeeded. */
  record Done(JsonNode content) implements EtcdResponse {}

  /** The client has to authenticate, perhaps again. Nothing was changed. */
  record LoginNeeded(String text) implements EtcdResponse {}

  /** Authentication is not enabled in etcd. */
  record NoUsers() implements EtcdResponse {}

  /** The lease does not exist. Nothing was changed. */
  record LeaseGone() implements EtcdResponse {}

  /** The database has reached its quota. */
  record Full() implements EtcdResponse {}

  /**
   * This etcd member failed, but another one may succeed.
   *
   * @param untouched whether the request has certainly not been applied
   */
  record Unable(String text, boolean untouched) implements EtcdResponse {}

  /**
   * The request was rejected, and a retry would be too.
   *
   * @param sentence the cause and the remedy
   */
  record Refused(String sentence) implements EtcdResponse {}
}
