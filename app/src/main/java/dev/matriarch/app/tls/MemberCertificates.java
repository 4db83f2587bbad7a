package dev.matriarch.app.tls;

import dev.matriarch.actors.certificate.CertificateStore;
import dev.matriarch.protocol.certificate.CertificateLedger;
import dev.matriarch.protocol.certificate.HeldCertificate;
import dev.matriarch.protocol.certificate.RevocationPolicy;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.NodeView;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.stream.Collectors;

/** The members' certificates as one agent knows them. */
public record MemberCertificates(CertificateStore store, NodeView view) {
  private SortedSet<NodeId> members() {
    return view.allMembers(store.holders());
  }

  /** What the reachable members use. */
  public List<HeldCertificate> running() {
    return members().stream()
        .filter(it -> view.statusIfReachable(it).isPresent())
        .flatMap(it -> reported(it).stream())
        .toList();
  }

  /** See {@link CertificatesResponse#current}. */
  List<HeldCertificate> current() {
    return members().stream()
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
    return members().stream()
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
    return policy(members());
  }

  /** With etcd, the revocation itself removes a member that is down. */
  RevocationPolicy policyToRevoke(NodeId member) {
    var others = new HashSet<>(store.holders());
    others.remove(member);
    return policy(view.allMembers(others));
  }

  private RevocationPolicy policy(Set<NodeId> members) {
    return new RevocationPolicy(
        store.get(),
        members,
        running().stream()
            .collect(Collectors.toMap(HeldCertificate::member, HeldCertificate::facts)),
        Instant.now().getEpochSecond());
  }
}
