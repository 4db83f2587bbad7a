package dev.matriarch.app.doctor;

import dev.matriarch.postgres.conf.HostSizing;
import java.util.Optional;

/** Shows how PostgreSQL is sized for this host, or advises on it. */
public final class SizingChecks {
  private static final String BUFFERS = "shared_buffers";

  /** Below this, in megabytes, PostgreSQL's defaults fit. */
  private static final long ADVISED_FROM = 1024;

  private SizingChecks() {}

  /** Never more than a note. The advice is about the cluster, so that it is shown once. */
  public static Optional<Finding> of(HostSizing sizing) {
    var percent = sizing.dynamic().hostPercent();
    var present = sizing.measure();
    if (percent > 0) {
      var finding =
          sizing.effective(present, percent).equals(sizing.effective(sizing.size(), percent))
              ? Check.CONFIGURATION.ok(sizing.text())
              : Check.CONFIGURATION.note(
                  "the size of the host has changed. " + sizing.text(),
                  "Run `matriarch restart --rolling` to size it again.");
      return Optional.of(finding.about(sizing.agent().name().value()));
    }
    // An adopted server may have brought initdb's value along.
    var isCarried = sizing.dynamic().parameters().getOrDefault(BUFFERS, "").equals("128MB");
    if (present.limit() < ADVISED_FROM
        || (!isCarried && !sizing.effective(present, 100).containsKey(BUFFERS))) {
      return Optional.empty();
    }
    return Optional.of(
        Check.CONFIGURATION.note(
            "shared_buffers has PostgreSQL's default of 128MB, although a member has much more"
                + " memory",
            "If each member has its host to itself, run `matriarch edit-config -s postgresql.host_percent=100%s`, then `matriarch restart --rolling --pending`."
                .formatted(isCarried ? " -p shared_buffers=null" : "")));
  }
}
