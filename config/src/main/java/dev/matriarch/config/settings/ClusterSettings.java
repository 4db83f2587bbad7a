package dev.matriarch.config.settings;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/**
 * The {@code cluster} section.
 *
 * @param members all configured members, including this one, with their agents' addresses
 * @param dataDir the directory for the voter state, the guardian's files and the password file;
 *     never inside the PostgreSQL data directory
 */
public record ClusterSettings(
    Endpoint listen,
    Endpoint connectAddress,
    SortedMap<NodeId, Endpoint> members,
    Path dataDir,
    Optional<Tls> tls) {

  /**
   * This member's PEM files.
   *
   * @param names each member's certificate must have one of them, where {@code *.example.com}
   *     matches a whole domain; empty to accept any certificate from the CAs
   */
  public record Tls(Path certFile, Path keyFile, Path caFile, List<String> names) {
    public Tls {
      names = List.copyOf(names);
    }
  }
}
