package dev.matriarch.app.tls;

import dev.matriarch.actors.certificate.CertificateStore;
import dev.matriarch.protocol.certificate.CertificateLedger;
import dev.matriarch.protocol.certificate.HeldCertificate;
import dev.matriarch.protocol.certificate.RevocationPolicy;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.NodeView;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** The members' certificates as one agent knows them. */
public record MemberCertificates(CertificateStore store, NodeView view) {
  /** What the reachable members use. */
  public List<HeldCertificate> running() {
    return view.allMembers().stream()
        .filter(it -> view.statusIfReachable(it).isPresent())
        .flatMap(it -> reported(it).stream())
        .toList();
  }

  /** See {@link ClusterCertificates#current}. */
  List<HeldCertificate> current() {
    return view.allMembers().stream()
        .flatMap(it -> reported(it).or(() -> store.get().heldBy(it).stream().findFirst()).stream())
        .toList();
  }

  /** The last report may be from a host that has been replaced. */
  private Optional<HeldCertificate> reported(NodeId member) {
    return store
        .reportOf(member)
        .map(CertificateStore.Report::inUse)
        .filter(it -> !store.get().revokes(it.facts()));
  }

  /** The members that have not saved the change, or do not use the renewal that it has for them. */
  public List<NodeId> lacking(CertificateLedger change) {
    return view.allMembers().stream()
        .filter(member ->
            store
                .reportOf(member)
                .filter(it -> it.saved().includes(change))
                .filter(it ->
                    change.heldBy(member).stream()
                        .filter(HeldCertificate::renewal)
                        .allMatch(renewal -> renewal.encoded().equals(it.inUse().encoded())))
                .isEmpty())
        .toList();
  }

  public RevocationPolicy policy() {
    return new RevocationPolicy(
        store.get(),
        view.allMembers(),
        running().stream()
            .collect(Collectors.toMap(HeldCertificate::member, HeldCertificate::facts)),
        Instant.now().getEpochSecond());
  }
}
