package dev.matriarch.persistence;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.matriarch.protocol.model.NodeId;
import java.nio.file.Path;
import java.util.Map;

/** The part of an actor system's configuration that {@link VoterStore} needs. */
public final class VoterStoreConfig {
  static final String PATH = "matriarch.voter-store";

  private VoterStoreConfig() {}

  /**
   * Use it as {@code VoterStoreConfig.of(…).withFallback(rest)}.
   *
   * @param file the voter state file; its directory is created if missing, and must not be shared
   *     with another agent
   * @param scope the cluster name
   */
  public static Config of(Path file, String scope, NodeId node) {
    return ConfigFactory.parseMap(
        Map.of(
            "pekko.persistence.state.plugin",
            PATH,
            PATH + ".file",
            file.toAbsolutePath().toString(),
            PATH + ".scope",
            scope,
            PATH + ".node",
            node.value()),
        "voter store of " + node);
  }

  /** Like {@link #of}, with a prefix for the voter ID of a newly created file. */
  public static Config named(String prefix, Path file, String scope, NodeId node) {
    return ConfigFactory.parseMap(Map.of(PATH + ".name-prefix", prefix))
        .withFallback(of(file, scope, node));
  }
}
