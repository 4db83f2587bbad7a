package dev.matriarch.app.setup.certificate;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import dev.matriarch.app.client.ClusterCommand;
import dev.matriarch.app.setup.cluster.ClusterDirectory;
import dev.matriarch.app.table.FormatOption;
import dev.matriarch.app.table.Table;
import dev.matriarch.app.tls.Certificates;
import dev.matriarch.app.tls.CertificatesResponse;
import dev.matriarch.protocol.certificate.CertificateFacts;
import dev.matriarch.protocol.certificate.Revocation;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code certificate list}. */
@Command(
    name = "list",
    description = "List the certificates of the members and operators, and the revocations.")
final class ListCertificatesCommand extends ClusterCommand {
  private static final List<String> COLUMNS =
      List.of("Kind", "Name", "Status", "Expires", "Revoked before");

  @Mixin private final FormatOption format = new FormatOption();

  @Parameters(
      arity = "0..1",
      paramLabel = "DIRECTORY",
      description = "The directory with the CA, which has the operators' certificates.")
  private Optional<Path> path = Optional.empty();

  @Override
  public Integer call() {
    var directory = path.map(ClusterDirectory::new);
    var operators = new LinkedHashSet<CertificateFacts>();
    directory
        .map(ClusterDirectory::operators)
        .orElse(List.of())
        .forEach(it -> operators.add(Certificates.facts(it)));
    new DirectoryLogin(connection, spec, directory)
        .run(it -> {
          var known = it.list();
          operators.addAll(it.operators());
          print(known, operators);
        });
    if (directory.isEmpty()) {
      err()
          .println(
              "note: to list operators who have never logged in, specify the directory with the"
                  + " CA.");
    }
    return 0;
  }

  private void print(CertificatesResponse known, Set<CertificateFacts> operators) {
    var rows = new ArrayList<SequencedMap<String, JsonNode>>();
    known.current().forEach(it -> rows.add(row(it.member().value(), it.facts())));
    operators.stream()
        .filter(it -> !known.revokes(it))
        .forEach(it -> rows.add(row(it.commonName(), it)));
    known.revocations().stream()
        .sorted(Comparator.comparingLong(Revocation::issuedBefore).thenComparing(Revocation::name))
        .forEach(it ->
            rows.add(
                row(
                    List.of(
                        kind(it.operator()),
                        it.name(),
                        "revoked",
                        "",
                        Instant.ofEpochSecond(it.issuedBefore())))));
    out().println(new Table(COLUMNS, rows).render(format.get(), ""));
  }

  private static SequencedMap<String, JsonNode> row(String name, CertificateFacts certificate) {
    var expires = Instant.ofEpochSecond(certificate.expires());
    return row(
        List.of(
            kind(certificate.operator()),
            name,
            expires.isBefore(Instant.now()) ? "expired" : "valid",
            expires,
            ""));
  }

  private static SequencedMap<String, JsonNode> row(List<Object> cells) {
    var row = new LinkedHashMap<String, JsonNode>();
    cells.forEach(it -> row.put(COLUMNS.get(row.size()), TextNode.valueOf(it.toString())));
    return row;
  }

  private static String kind(boolean isOperator) {
    return isOperator ? "operator" : "member";
  }
}
