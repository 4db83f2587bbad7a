package dev.matriarch.config.settings;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Stream;

/**
 * The {@code cluster} section.
 *
 * @param members all members, including this one, with their agents' addresses: {@code written},
 *     merged with the cluster's member list
 * @param written {@code cluster.members}
 * @param dataDir the directory for the voter state, the guardian's files and the password file;
 *     never inside the PostgreSQL data directory
 * @param trustedNetwork the operator vouches that only members can reach the agent port
 */
public record ClusterSettings(
    Endpoint listen,
    Endpoint connectAddress,
    SortedMap<NodeId, Endpoint> members,
    SortedMap<NodeId, Endpoint> written,
    Path dataDir,
    Optional<Tls> tls,
    boolean trustedNetwork) {
  /**
   * The agent's copy of the member's key and of its certificate in effect, for PostgreSQL and
   * PgBouncer. The agent cannot write a renewed certificate to {@code certfile}, which belongs to
   * root.
   */
  public Path servedFile() {
    return dataDir.resolve("member.pem").toAbsolutePath();
  }

  /**
   * The {@link #servedFile}, if it exists and a server is configured with the member's certificate.
   */
  public Optional<Path> inPlaceOf(String certFile) {
    return tls.filter(it ->
            certFile.equals(it.certFile().toString()) || certFile.equals(servedFile().toString()))
        .map(_ -> servedFile())
        .filter(Files::exists);
  }

  /**
   * This member's PEM files.
   *
   * @param names each member's certificate must have one of them, where {@code *.example.com}
   *     matches a whole domain; empty to accept any certificate from the CAs
   */
  @RecordBuilder
  public record Tls(Path certFile, Path keyFile, Path caFile, List<String> names)
      implements ClusterSettingsTlsBuilder.With {
    public Tls {
      names = List.copyOf(names);
    }

    /** Adds the hosts of the members that an operator has admitted to a restriction by name. */
    public Tls admitting(Collection<Endpoint> members) {
      return names.isEmpty()
          ? this
          : withNames(
              Stream.concat(names.stream(), members.stream().map(Endpoint::host))
                  .distinct()
                  .toList());
    }
  }
}
