package dev.matriarch.app.setup.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.Endpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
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

  @ParameterizedTest
  @CsvSource({
    "127.0.1.1 db1.example.com db1, true",
    "192.0.2.1 db1.example.com db1, false",
    "127.0.1.1 db1.example.com db2.example.com, false"
  })
  void theHostsOwnEntryDoesNotCount(String entry, boolean asks, @TempDir Path etc)
      throws IOException {
    var hosts = Files.writeString(etc.resolve("hosts"), "\n" + entry + "\n");
    var servers =
        Stream.of("db1.example.com", "db2.example.com")
            .map(it ->
                new HaproxyConfiguration.Server(
                    "db", new Endpoint(it, 5432), new Endpoint(it, 8008), false))
            .toList();

    assertThat(new HaproxyConfiguration(servers).areNamesInDns(hosts, _ -> true)).isEqualTo(asks);
  }
}
