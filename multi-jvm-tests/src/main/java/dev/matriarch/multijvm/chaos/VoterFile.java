package dev.matriarch.multijvm.chaos;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.matriarch.multijvm.cluster.JvmNode;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Optional;
import java.util.Set;

/**
 * The contents of a node's voter state file.
 *
 * @param store the ID of this file
 * @param voters the voters in its cluster record
 * @param changesVoters whether an election still needs a majority of the previous voters too
 * @param fenced whether the node has promised not to receive WAL
 * @param synchronous the members of the synchronous set in its record, including the leader
 */
public record VoterFile(
    String store, JsonNode voters, boolean changesVoters, boolean fenced, Set<String> synchronous) {
  private static final ObjectMapper JSON = new ObjectMapper();

  /** Empty if there is none, or no record in it yet. */
  public static Optional<VoterFile> of(JvmNode node) {
    try {
      var state =
          JSON.readTree(Files.readString(node.stateDir().resolve("voter.json"))).path("state");
      var voters = state.path("accepted").path("record").path("voters");
      return voters.isObject()
          ? Optional.of(
              new VoterFile(
                  state.path("store").asText(),
                  voters,
                  !state.at("/accepted/record/outgoing").isEmpty(),
                  state.required("fenced").asBoolean(),
                  Set.copyOf(state.at("/accepted/record/sync/members").findValuesAsText("node"))))
          : Optional.empty();
    } catch (IOException absent) {
      return Optional.empty();
    }
  }

  /** Whether the record lists this node as a voter with this voter state ID. */
  public boolean counts(String node, String itsStore) {
    return voters.path(node).asText().equals(itsStore);
  }
}
