package dev.matriarch.config.source;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * {@code restapi-tls} in the agent's directory: the last known value of {@code
 * security.restapi_tls}. Commands cannot ask the network for it, because the answer could be
 * forged.
 */
public record TlsRequirementFile(Path agentDir) {
  public Path path() {
    return agentDir.resolve("restapi-tls");
  }

  /**
   * Whether TLS is required. A damaged file requires it.
   *
   * @param initial the value in {@code bootstrap.dcs}, which applies until there is a file
   */
  public boolean read(boolean initial) {
    if (!Files.isRegularFile(path(), LinkOption.NOFOLLOW_LINKS)) {
      return initial;
    }
    var off = encode(false);
    try (var in = Files.newInputStream(path(), LinkOption.NOFOLLOW_LINKS)) {
      return !Arrays.equals(in.readNBytes(off.length), off);
    } catch (IOException _) {
      return true;
    }
  }

  public static byte[] encode(boolean isRequired) {
    return (isRequired + "\n").getBytes(StandardCharsets.US_ASCII);
  }
}
