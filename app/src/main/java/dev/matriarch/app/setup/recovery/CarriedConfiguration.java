package dev.matriarch.app.setup.recovery;

import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.app.setup.folder.MemberFolder;
import dev.matriarch.backup.repository.StoredConfiguration;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.yaml.ListenAddress;
import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.postgres.conf.HostBoundParameters;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.settings.Security;
import dev.matriarch.protocol.sync.Strictness;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A stored dynamic configuration without what belongs to the old hosts or would block the new ones.
 * This host stands for all new members.
 */
final class CarriedConfiguration {
  private final Map<String, Object> config;
  private final List<String> notes = new ArrayList<>();
  private final boolean usedTls;

  /**
   * @param hasVirtualIp an option replaces the stored addresses
   */
  CarriedConfiguration(
      StoredConfiguration stored, List<Member> members, boolean isCopy, boolean hasVirtualIp) {
    config = new LinkedHashMap<>(stored.config());
    var old = settings();
    var postgresql = section(config, "postgresql");
    var parameters = new TreeMap<String, Object>();
    Stream.of(section(postgresql, "parameters"), stored.parameters())
        .forEach(it ->
            it.forEach((name, value) -> parameters.put(name.toLowerCase(Locale.ROOT), value)));
    usedTls =
        Quantity.truth(parameters.getOrDefault("ssl", false)).orElse(false)
            || !old.security().equals(Security.OFF);

    config.keySet().retainAll(Mode.resumed(config).keySet());
    List.of("maintenance", "standby_cluster").forEach(config::remove);
    postgresql.remove("recovery_conf");
    fitReplication(old, members);
    fitParameters(parameters);
    fitScripts(old, postgresql, isCopy);

    if (hasVirtualIp) {
      config.remove("virtual_ip");
    }
    if (isCopy) {
      config.remove("backup");
      parameters.remove("cron.launch_active_jobs");
      List.of("virtual_ip", "slots")
          .forEach(it -> leaveOut(config, it, "it belongs to the original"));
    } else {
      takeOver(old, members);
    }

    if (!parameters.isEmpty()) {
      postgresql.put("parameters", parameters);
    } else {
      postgresql.remove("parameters");
    }
    config.put("postgresql", postgresql);
  }

  Map<String, Object> config() {
    return config;
  }

  DynamicSettings settings() {
    return DynamicSettingsReader.read(config).settings();
  }

  /** What the operator must know, a sentence each. */
  List<String> notes() {
    return notes;
  }

  boolean usedTls() {
    return usedTls;
  }

  private void takeOver(DynamicSettings old, List<Member> members) {
    // The repository may have been moved.
    var backup = section(config, "backup");
    List.of("repository", "s3_region", "s3_endpoint", "encrypt").forEach(backup::remove);
    config.put("backup", backup);

    if (!old.routing().virtualIps().stream()
        .flatMap(it -> ListenAddress.literal(it.replaceFirst("/.*", "")).stream())
        .allMatch(it -> isUsable(it, members))) {
      leaveOut(
          config,
          "virtual_ip",
          "it is not a free address in a subnet of this host. Use --virtual-ip");
    }

    var slots = section(config, "slots");
    if (!slots.isEmpty()) {
      for (var name : List.copyOf(slots.keySet())) {
        var slot = section(slots, name);
        slot.remove("created");
        slots.put(name, slot);
      }
      config.put("slots", slots);
      notes.add(
          "the slots %s are created again, without their positions. Resynchronize their consumers."
              .formatted(String.join(", ", slots.keySet())));
    }
  }

  private void fitReplication(DynamicSettings old, List<Member> members) {
    config.putIfAbsent("synchronous_mode", false);
    leaveOut(config, "synchronous_cross_site", "the new members have no sites");

    var standbys = members.stream().filter(it -> !it.isWitness()).count() - 1;
    if (old.synchronous().nodeCount() > Math.max(1, standbys)) {
      leaveOut(config, "synchronous_node_count", "there are too few standbys");
    }
    if (old.synchronous().strictness() == Strictness.ALWAYS && standbys == 0) {
      leaveOut(config, "synchronous_mode_strict", "there is no standby");
    }
    config.putIfAbsent("synchronous_mode_strict", false);
  }

  private void fitParameters(Map<String, Object> parameters) {
    var hadClientCa = parameters.containsKey("ssl_ca_file");
    parameters.keySet().removeIf(HostBoundParameters::isReplaced);
    new TreeMap<>(parameters)
        .forEach((name, value) -> {
          HostBoundParameters.misfit(name, value.toString())
              .ifPresent(it -> leaveOut(parameters, name, it));
          if (name.endsWith("_preload_libraries") && !value.toString().isBlank()) {
            notes.add("each member needs these libraries: %s.".formatted(value));
          }
        });

    if (hadClientCa) {
      // PostgreSQL does not start with rules for client certificates and no CA.
      parameters.putIfAbsent("ssl_ca_file", "/etc/matriarch/" + MemberFolder.CA);
    }
  }

  /** A missing {@code pre_promote} would prevent every failover. */
  private void fitScripts(DynamicSettings old, Map<String, Object> postgresql, boolean isCopy) {
    var callbacks = section(postgresql, "callbacks");
    old.scripts()
        .forEach((key, words) -> {
          if (isCopy
              || words.stream()
                  .limit(1)
                  .anyMatch(it -> it.startsWith("/") && Files.notExists(Path.of(it)))) {
            leaveOut(
                callbacks.containsKey(key) ? callbacks : postgresql,
                key,
                isCopy ? "it could act on the original" : "this host does not have the program");
          }
        });
    postgresql.replace("callbacks", callbacks);
  }

  private void leaveOut(Map<String, Object> section, String key, String reason) {
    Optional.ofNullable(section.remove(key))
        .ifPresent(it -> notes.add("%s (%s) is left out, because %s.".formatted(key, it, reason)));
  }

  private static boolean isUsable(InetAddress address, List<Member> members) {
    try {
      return members.stream().noneMatch(it -> it.address().equals(Optional.of(address)))
          && NetworkInterface.networkInterfaces()
              .flatMap(it -> it.getInterfaceAddresses().stream())
              .anyMatch(it ->
                  isInSubnet(
                      address.getAddress(),
                      it.getAddress().getAddress(),
                      it.getNetworkPrefixLength()));
    } catch (SocketException _) {
      return false;
    }
  }

  private static boolean isInSubnet(byte[] address, byte[] own, int prefix) {
    return address.length == own.length
        && new BigInteger(1, address).xor(new BigInteger(1, own)).bitLength()
            <= own.length * Byte.SIZE - prefix;
  }

  /** A modifiable copy. */
  private static Map<String, Object> section(Map<String, Object> parent, String key) {
    var copy = new LinkedHashMap<String, Object>();
    if (parent.get(key) instanceof Map<?, ?> section) {
      section.forEach((name, value) ->
          copy.put(String.valueOf(name), Objects.requireNonNullElse(value, Map.of())));
    }
    return copy;
  }
}
