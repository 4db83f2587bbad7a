package dev.matriarch.app.setup.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.Endpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HaproxyConfigurationTest {
  @ParameterizedTest
  @CsvSource({
    "db1.example.com, true",
    "db2.example.com, false",
    "db1, false",
    "db1.prod, false",
    "later.example.com, true",
    "192.0.2.1, false"
  })
  void haproxyAsksDnsOnlyForNamesThatItCanFindThere(String host, boolean asks, @TempDir Path etc)
      throws IOException {
    var hosts =
        Files.writeString(etc.resolve("hosts"), "192.0.2.2\tDB2.example.com # db1.example.com\n");
    var known = List.of("db1.example.com", "db1.example.com.", "db1.prod");
    var server =
        new HaproxyConfiguration.Server(
            "db", new Endpoint(host, 5432), new Endpoint(host, 8008), false);

    assertThat(new HaproxyConfiguration(List.of(server)).areNamesInDns(hosts, known::contains))
        .isEqualTo(asks);
  }
}
