package dev.matriarch.http.status;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.status.server.DiskSpace;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;

/** The metrics of the cluster's conditions, and of this member's disks. */
final class HealthMetrics {
  private static final String CONDITION = "matriarch_condition";

  private HealthMetrics() {}

  static void add(NodeSnapshot snapshot, PrometheusText text) {
    // Prometheus rejects a series that occurs twice, as it would for two lost slots.
    var series = snapshot.conditions().stream().map(HealthMetrics::labels).distinct().toList();
    if (!series.isEmpty()) {
      text.head(CONDITION, "1 for each condition of the cluster that this agent sees", "gauge");
      series.forEach(it -> text.sample(CONDITION, it, "1"));
    }
    var disks = snapshot.view().disks();
    add(
        text,
        "matriarch_disk_free_bytes",
        "Space left for PostgreSQL",
        disks,
        DiskSpace::freeBytes);
    add(text, "matriarch_disk_size_bytes", "Used and free space", disks, DiskSpace::sizeBytes);
  }

  private static void add(
      PrometheusText text,
      String name,
      String help,
      List<DiskSpace> disks,
      ToLongFunction<DiskSpace> value) {
    if (!disks.isEmpty()) {
      text.head(name, help + " on the file system of a volume", "gauge");
    }
    for (var disk : disks) {
      text.sample(name, Map.of("volume", disk.volume()), Long.toString(value.applyAsLong(disk)));
    }
  }

  private static Map<String, String> labels(Condition condition) {
    var labels = new LinkedHashMap<String, String>();
    labels.put("code", condition.code());
    labels.put("severity", condition.severity().text());
    condition.member().ifPresent(it -> labels.put("member", it.value()));
    return labels;
  }
}
