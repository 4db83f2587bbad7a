package dev.matriarch.persistence.etcd.client;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.matriarch.config.json.PlainJson;
import java.nio.charset.StandardCharsets;
import java.util.Base64;

/**
 * The range of all keys with a prefix.
 *
 * @param prefix ends with a slash
 */
record Range(String prefix) {
  ObjectNode request() {
    var end = prefix.getBytes(StandardCharsets.UTF_8);
    end[end.length - 1]++;
    return PlainJson.MAPPER
        .createObjectNode()
        .put("key", Transaction.encode(prefix))
        .put("range_end", Base64.getEncoder().encodeToString(end));
  }
}
