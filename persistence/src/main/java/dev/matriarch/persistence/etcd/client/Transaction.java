package dev.matriarch.persistence.etcd.client;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.matriarch.config.json.PlainJson;
import java.nio.charset.StandardCharsets;
import java.util.Base64;

/** Builds an etcd transaction, whose changes are applied together if all conditions hold. */
public final class Transaction {
  private final ObjectNode body = PlainJson.MAPPER.createObjectNode();
  private final ArrayNode conditions = body.putArray("compare");
  private final ArrayNode changes = body.putArray("success");

  public Transaction ifValue(String key, String value) {
    condition(key, "VALUE").put("value", encode(value));
    return this;
  }

  /** Requires that the key was last written at {@code revision}; 0 means that it does not exist. */
  public Transaction ifModified(String key, long revision) {
    condition(key, "MOD").put("mod_revision", String.valueOf(revision));
    return this;
  }

  /** Requires that the key was created at {@code revision}; 0 means that it does not exist. */
  public Transaction ifCreated(String key, long revision) {
    condition(key, "CREATE").put("create_revision", String.valueOf(revision));
    return this;
  }

  public Transaction ifLease(String key, long lease) {
    condition(key, "LEASE").put("lease", String.valueOf(lease));
    return this;
  }

  /** Writes a key that expires with {@code lease}, or never if that is 0. */
  public Transaction put(String key, String value, long lease) {
    changes
        .addObject()
        .putObject("request_put")
        .put("key", encode(key))
        .put("value", encode(value))
        .put("lease", String.valueOf(lease));
    return this;
  }

  public Transaction delete(String key) {
    changes.addObject().putObject("request_delete_range").put("key", encode(key));
    return this;
  }

  ObjectNode body() {
    return body;
  }

  private ObjectNode condition(String key, String target) {
    return conditions
        .addObject()
        .put("key", encode(key))
        .put("target", target)
        .put("result", "EQUAL");
  }

  static String encode(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }

  /** Decodes a key or value from etcd's Base64. */
  public static String decode(String text) {
    return new String(Base64.getDecoder().decode(text), StandardCharsets.UTF_8);
  }
}
