package dev.matriarch.app.client;

import dev.matriarch.config.file.AtomicWriter;
import dev.matriarch.config.file.RootAccess;
import dev.matriarch.config.json.PlainJson;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** {@code addresses.json} in the agent's directory: what its host names last resolved to. */
public record AddressFile(Path agentDir) {
  private Path path() {
    return agentDir.resolve("addresses.json");
  }

  /** Empty if the file lacks the name, or is missing, unreadable or damaged. */
  Optional<List<InetAddress>> read(String host) {
    try {
      var addresses = new ArrayList<InetAddress>();
      if (Files.isRegularFile(path())) {
        for (var it : PlainJson.MAPPER.readTree(RootAccess.read(path())).path(host)) {
          addresses.add(
              InetAddress.getByAddress(host, InetAddress.ofLiteral(it.asText()).getAddress()));
        }
      }
      return Optional.of(List.copyOf(addresses)).filter(it -> !it.isEmpty());
    } catch (IOException | IllegalArgumentException _) {
      return Optional.empty();
    }
  }

  void write(Map<String, List<InetAddress>> names) throws IOException {
    var text = new TreeMap<String, List<String>>();
    names.forEach(
        (host, all) -> text.put(host, all.stream().map(InetAddress::getHostAddress).toList()));
    AtomicWriter.at(path()).unsynced().replace(PlainJson.MAPPER.writeValueAsBytes(text));
  }
}
