package dev.matriarch.multijvm.life;

import java.util.OptionalDouble;

/** A quantity that must not grow with the age of a cluster. */
enum Gauge {
  MEMORY("resident memory, MiB", 4),

  /** An agent grows after each start, so a trend would only show when that was. */
  MEMORY_WITH_RESTARTS("resident memory, MiB", 4, 300),
  THREADS("threads", 2),
  OPEN_FILES("open files and sockets", 4),

  /** Each feature adds its files when it is first used. */
  STATE_FILES("state files", 0, 50),

  /** The events, the record, and the space reserved for it. */
  STATE_SIZE("state files without logs, KiB", 16, 8192),

  /** Two files of PostgreSQL's, and the guardian's. */
  LOG_SIZE("logs, KiB", 16, 70 << 10),

  /** As JSON, which is larger than on the wire. */
  RECORD_SIZE("cluster record, KiB", 1, 160),
  HISTORY("history entries", 0, 500),
  FAILOVER("write outage of a failover, ms", 300),
  SWITCHOVER("write outage of a switchover, ms", 200);

  final String text;

  /** The growth that counts as noise. */
  final double tolerance;

  /** Present for what is meant to fill up, which a short run may not complete. */
  final OptionalDouble limit;

  Gauge(String text, double tolerance) {
    this.text = text;
    this.tolerance = tolerance;
    limit = OptionalDouble.empty();
  }

  Gauge(String text, double tolerance, double limit) {
    this.text = text;
    this.tolerance = tolerance;
    this.limit = OptionalDouble.of(limit);
  }
}
