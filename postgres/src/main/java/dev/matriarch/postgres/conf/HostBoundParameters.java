package dev.matriarch.postgres.conf;

import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.postgres.os.HostMemory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;

/** The parameters of a lost cluster that cannot be taken to this host. */
public final class HostBoundParameters {
  private static final Pattern OF_CLUSTER =
      Pattern.compile(
          "archive_(mode|command|library|cleanup_command)|restore_command|recovery_(end_command|min_apply_delay|target\\w*)"
              + "|primary_(conninfo|slot_name)|promote_trigger_file|synchronous_standby_names|synchronized_standby_slots"
              + "|data_directory|(config|hba|ident|external_pid)_file|stats_temp_directory|unix_socket_\\w+"
              + "|listen_addresses|port|cluster_name|hot_standby|ssl|ssl_(cert_file|key_file|passphrase_command)");
  private static final Pattern PATH =
      Pattern.compile("ssl_\\w+_(file|dir)|log_directory|krb_server_keyfile");

  private HostBoundParameters() {}

  /**
   * Whether it names the old hosts, their archive or their certificates. The new cluster sets its
   * own.
   */
  public static boolean isReplaced(String name) {
    return OF_CLUSTER.matcher(name).matches();
  }

  /** Why PostgreSQL might not start with it here. */
  public static Optional<String> misfit(String name, String value) {
    if (PATH.matcher(name).matches() && value.startsWith("/") && Files.notExists(Path.of(value))) {
      return Optional.of("this host does not have that path");
    }
    if (name.equals("huge_pages") && Quantity.truth(value).orElse(false)) {
      return Optional.of("this host may have no huge pages");
    }
    return Optional.of("it is more than half of this host's memory")
        .filter(
            _ -> name.equals("shared_buffers") && bufferBytes(value) > HostMemory.OWN.limit() / 2);
  }

  private static long bufferBytes(String value) {
    return Quantity.bytes(value).orElse(0L) * (value.matches("\\d+") ? 8192 : 1);
  }
}
