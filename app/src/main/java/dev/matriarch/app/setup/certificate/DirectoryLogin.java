package dev.matriarch.app.setup.certificate;

import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CertificateClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.Connection;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.app.setup.cluster.ClusterDirectory;
import dev.matriarch.app.setup.cluster.OperatorFolder;
import dev.matriarch.config.file.FileFailure;
import dev.matriarch.postgres.file.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Optional;
import java.util.function.Consumer;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Connects the {@code certificate} commands to the cluster. A host without a configuration logs in
 * with the CA's key.
 */
record DirectoryLogin(
    Connection connection, CommandSpec spec, Optional<ClusterDirectory> directory) {
  void run(Consumer<CertificateClient> work) {
    var signer = directory.filter(_ -> !TargetCluster.hasConfiguration(connection, spec));
    try (var agents =
        signer
            .map(this::withNewCertificate)
            .orElseGet(() -> TargetCluster.agents(connection, spec))) {
      var cluster =
          new CertificateClient(agents, spec.commandLine().getOut(), spec.commandLine().getErr());
      if (signer.isPresent()) {
        cluster.preferCurrentMember();
      }
      work.accept(cluster);
    }
  }

  /** The key is deleted as soon as the client has read it. */
  private AgentClient withNewCertificate(ClusterDirectory signer) {
    try {
      var folder = new OperatorFolder(Files.createTempDirectory("matriarch-login"));
      try {
        folder.write(System.getProperty("user.name").replaceAll("\\W", "_") + "@ca", 1, signer);
        return TargetCluster.agentsWith(folder.configuration(), connection, spec);
      } finally {
        DurableFiles.deleteContent(folder.path());
        Files.delete(folder.path());
      }
    } catch (IOException e) {
      throw new CliFailure("could not use a temporary directory: " + FileFailure.withFile(e));
    }
  }
}
