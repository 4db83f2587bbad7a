package dev.matriarch.config.section;

import dev.matriarch.config.file.RootAccess;
import dev.matriarch.config.json.PlainJson;
import dev.matriarch.protocol.model.NodeId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The voter state file, read without locking or changing it.
 *
 * @param member the one that has written it, in the cluster {@code scope}
 * @param voters empty until that member has joined its cluster
 */
public record VoterFile(String scope, String member, Set<String> voters) {
  public static final String NAME = "voter.json";

  /**
   * Empty if the file is missing or unreadable; the agent reports the latter at startup.
   *
   * @param agentDir {@code cluster.data_dir}
   */
  public static Optional<VoterFile> in(Path agentDir) {
    try {
      var document = PlainJson.MAPPER.readTree(RootAccess.read(agentDir.resolve(NAME)));
      var record = document.at("/state/accepted/record");
      var voters = new TreeSet<String>();
      record.path("voters").fieldNames().forEachRemaining(voters::add);
      record.path("outgoing").fieldNames().forEachRemaining(voters::add);
      return document
          .optional("node")
          .map(it -> new VoterFile(document.path("scope").asText(), it.asText(), voters));
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  public boolean belongsTo(String itsScope, NodeId name) {
    return scope.equals(itsScope) && member.equals(name.value());
  }

  /** The voters of the cluster that this member has joined; empty if it has joined none. */
  static Set<String> voters(Path agentDir, String scope, NodeId name) {
    return in(agentDir)
        .filter(it -> it.belongsTo(scope, name))
        .map(VoterFile::voters)
        .orElse(Set.of());
  }
}
