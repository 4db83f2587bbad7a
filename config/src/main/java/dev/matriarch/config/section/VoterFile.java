package dev.matriarch.config.section;

import com.fasterxml.jackson.databind.json.JsonMapper;
import dev.matriarch.protocol.model.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;

/** Reads the voter state file for validation, without locking or changing it. */
final class VoterFile {
  private static final JsonMapper MAPPER = new JsonMapper();

  private VoterFile() {}

  /**
   * The voters of the cluster that this member has joined. Empty if it has joined none, or if the
   * file is unreadable or another member's; the agent reports that at startup.
   *
   * @param agentDir {@code cluster.data_dir}
   */
  static Set<String> voters(Path agentDir, String scope, NodeId name) {
    var file = agentDir.resolve("voter.json");
    var voters = new TreeSet<String>();
    if (Files.isReadable(file)) {
      try {
        var document = MAPPER.readTree(file.toFile());
        if (document.path("scope").asText().equals(scope)
            && document.path("node").asText().equals(name.value())) {
          var record = document.at("/state/accepted/record");
          record.path("voters").fieldNames().forEachRemaining(voters::add);
          record.path("outgoing").fieldNames().forEachRemaining(voters::add);
        }
      } catch (IOException damaged) {
        return Set.of();
      }
    }
    return voters;
  }
}
