package dev.matriarch.app.setup.cluster;

import dev.matriarch.app.setup.folder.MemberFolder;
import dev.matriarch.app.setup.folder.Openssl;
import dev.matriarch.app.setup.folder.PrivateFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.yaml.snakeyaml.Yaml;

/**
 * One person's key and certificate, and a configuration for the commands. It works from any
 * location.
 */
public record OperatorFolder(Path path) {
  static final String SUFFIX = ".operator";
  private static final String KEY = "operator.key";
  private static final String CERTIFICATE = "operator.crt";

  public Path configuration() {
    return path.resolve(MemberFolder.CONFIGURATION);
  }

  Optional<X509Certificate> certificate() {
    return Optional.of(path.resolve(CERTIFICATE))
        .filter(Files::exists)
        .map(it -> MemberFolder.certificates(it).getFirst());
  }

  public void write(String name, int days, ClusterDirectory directory) {
    var ca = directory.ca(days);
    var own = Openssl.newOperator(name, days, ca);
    new PrivateFiles()
        .put(path.resolve(MemberFolder.CA), ca.certificate())
        .put(path.resolve(KEY), own.key())
        .put(path.resolve(CERTIFICATE), own.certificate())
        .put(configuration(), text(directory))
        .write();
  }

  private static String text(ClusterDirectory directory) {
    var file = new TreeMap<String, Object>();
    file.put(
        "ctl",
        new TreeMap<>(Map.of("cacert", MemberFolder.CA, "certfile", CERTIFICATE, "keyfile", KEY)));
    var members = directory.members();
    if (!members.isEmpty()) {
      var addresses = new TreeMap<String, String>();
      members.forEach(it -> addresses.put(it.name(), it.at(7400)));
      file.put("cluster", Map.of("members", addresses));
      var first = members.getFirst();
      var configured =
          directory
              .folder(first)
              .configuration()
              .flatMap(it -> it.textAt("restapi.connect_address"));
      file.put("restapi", Map.of("connect_address", configured.orElse(first.at(8008))));
    }
    return "# For the option -c of matriarch, or PATRONICTL_CONFIG_FILE.\n"
        + new Yaml().dumpAsMap(file);
  }
}
