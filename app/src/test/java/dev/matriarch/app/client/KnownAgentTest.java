package dev.matriarch.app.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.settings.EtcdSettings;
import dev.matriarch.config.source.ConfigurationSource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KnownAgentTest {
  @Test
  void aFolderThatIsNotInstalledYetHasItsOwnFilesForEtcd(@TempDir Path folder) throws IOException {
    var authority = Files.createFile(folder.resolve("etcd-ca.crt"));
    var own = Files.createFile(folder.resolve("etcd-client.crt"));
    var file =
        Files.writeString(
            folder.resolve("matriarch.yml"),
            """
            scope: main
            etcd3:
              hosts: https://127.0.0.1:1
              cacert: %1$s/etcd-ca.crt
              cert: %1$s/etcd-client.crt
            """
                .formatted(folder.resolve("etc")));

    var etcd = KnownAgent.read(new ConfigurationSource(Optional.of(file), Map.of())).etcd();

    assertThat(etcd.flatMap(EtcdSettings::caFile)).contains(authority);
    assertThat(etcd.flatMap(EtcdSettings::certificate))
        .contains(new EtcdSettings.Certificate(own, own));
  }
}
