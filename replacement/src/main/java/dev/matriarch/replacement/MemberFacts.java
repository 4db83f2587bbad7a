package dev.matriarch.replacement;

import dev.matriarch.config.json.PlainJson;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.upgrade.UpgradePolicy;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * What a member reports about its data before an upgrade or a restore.
 *
 * @param hasChecksums empty if its control file cannot be read
 */
public record MemberFacts(Optional<Boolean> hasChecksums, CloneSite site) {
  public static final String OTHER_CHECKSUMS =
      "its data_checksums setting differs from the leader's.";

  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  public static MemberFacts of(PostgresHost host) throws IOException {
    var checksums =
        host.control() instanceof ControlData.Reading.Read(var control)
            ? Optional.of(control.dataChecksums())
            : Optional.<Boolean>empty();
    return new MemberFacts(checksums, CloneSite.of(host.dataDir()));
  }

  public String json() throws IOException {
    return PlainJson.MAPPER.writeValueAsString(this);
  }

  /** Asks all other reachable members that have data, and fails if one does not report. */
  public static SortedMap<NodeId, MemberFacts> ofOthers(UpgradeLinks links) {
    var view = links.cluster().view();
    var members =
        UpgradePolicy.others(view)
            .map(MemberStatus::node)
            .filter(it -> view.statusIfReachable(it).isPresent())
            .toList();
    var facts = new ConcurrentHashMap<NodeId, MemberFacts>();
    try (var calls =
        UpgradeLinks.Parallel.start(
            members,
            it ->
                facts.put(
                    it,
                    PlainJson.EXTENSIBLE.readValue(
                        links.call(
                            it, new PeerCall.Status(Optional.of(true), Optional.empty()), TIMEOUT),
                        MemberFacts.class)))) {
      StepFailure.ifAny(
          calls.failures().entrySet().stream()
              .filter(it -> links.cluster().view().statusIfReachable(it.getKey()).isPresent())
              .map(it -> it.getKey() + ": " + it.getValue())
              .toList());
      return new TreeMap<>(facts);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new StepFailure("the check of the members was canceled");
    }
  }

  /** The members whose table files may not fit the control file of this one, with the reasons. */
  public static SortedMap<NodeId, String> unlinkable(PostgresHost host, UpgradeLinks links)
      throws IOException {
    var own = of(host).hasChecksums();
    var reasons = new TreeMap<NodeId, String>();
    ofOthers(links)
        .forEach((member, facts) -> {
          if (facts.hasChecksums().isEmpty()) {
            reasons.put(member, "it has no readable control file. See `matriarch list`.");
          } else if (!facts.hasChecksums().equals(own)) {
            reasons.put(member, OTHER_CHECKSUMS);
          }
        });
    return reasons;
  }
}
