package dev.matriarch.protocol.record;

import dev.matriarch.protocol.model.OrderedCopy;
import java.util.Map;
import java.util.Optional;

/**
 * The content of a cluster's first record.
 *
 * @param ttlMs the length of the lease in milliseconds
 * @param config the dynamic configuration, as JSON values
 * @param origin the record of an existing cluster that has had no voters because it used etcd;
 *     empty for a new cluster
 */
public record BootstrapConfig(
    long ttlMs, Map<String, Object> config, Optional<ClusterRecord> origin) {
  public BootstrapConfig {
    config = OrderedCopy.map(config);
  }

  public BootstrapConfig(long ttlMs, Map<String, Object> config) {
    this(ttlMs, config, Optional.empty());
  }

  /** For an existing cluster, which keeps its history and configuration. */
  public static BootstrapConfig of(ClusterRecord origin) {
    return new BootstrapConfig(origin.ttlMs(), origin.config(), Optional.of(origin));
  }
}
