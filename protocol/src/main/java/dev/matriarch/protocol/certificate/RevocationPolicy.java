package dev.matriarch.protocol.certificate;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Decides on the leader which certificates of a member to revoke. A revocation cannot be undone, so
 * it never covers a key that a member may be using, also if several hosts share a key or a common
 * name.
 *
 * @param members all current members
 * @param running the certificate in use on each reachable member
 * @param now in seconds since the epoch
 */
public record RevocationPolicy(
    CertificateLedger ledger,
    Set<NodeId> members,
    Map<NodeId, CertificateFacts> running,
    long now) {
  /** The result of {@link #revoke}. */
  public sealed interface Decision {}

  /**
   * The revocation is safe.
   *
   * @param sharedWith the members that use a key of the revoked host, which therefore stays valid
   */
  public record Revoke(Revocation revocation, SortedSet<NodeId> sharedWith) implements Decision {}

  /** {@code BUSY} may pass within seconds. */
  public record Refuse(OperatorAnswer answer) implements Decision {}

  /** Revokes all certificates of a former member, or the earlier ones of a current member. */
  public Decision revoke(NodeId member) {
    var inUse = Optional.ofNullable(running.get(member)).filter(_ -> members.contains(member));
    if (members.contains(member) && inUse.isEmpty()) {
      return busy(
          "%s is a member, and has not reported its certificate. Start its agent, or use `matriarch member remove` or `member replace`."
              .formatted(member));
    }
    return revokeExcept(member, inUse, inUse);
  }

  /**
   * Revokes all certificates of a member's old host.
   *
   * @param successor the new host's certificate, if it has been issued
   */
  public Decision replace(NodeId member, Optional<CertificateFacts> successor) {
    return members.contains(member) && running.containsKey(member)
        ? busy("the agent of %s is running. Stop it first.".formatted(member))
        : revokeExcept(member, successor, Optional.empty());
  }

  private Decision revokeExcept(
      NodeId member, Optional<CertificateFacts> kept, Optional<CertificateFacts> inUse) {
    // A running member may be about to install a certificate that was issued after its current one.
    var issuedBefore = inUse.map(CertificateFacts::issued).orElse(now);
    var known =
        held(member).stream().filter(it -> inUse.isEmpty() || it.issued() <= issuedBefore).toList();
    var keys = known.stream().map(CertificateFacts::key).collect(Collectors.toSet());
    var names =
        new HashSet<>(
            known.stream().map(CertificateFacts::commonName).filter(it -> !it.isEmpty()).toList());
    var spared = new HashSet<>(kept.map(CertificateFacts::key).stream().toList());
    var sharedWith = new TreeSet<NodeId>();
    for (var other : members.stream().filter(it -> !it.equals(member)).sorted().toList()) {
      var needed =
          Optional.ofNullable(running.get(other)).map(List::of).orElseGet(() -> held(other));
      if (needed.isEmpty()) {
        return new Refuse(
            OperatorAnswer.notPossible(
                "%s has never reported its certificate, and could be locked out. Start its agent, or remove it."
                    .formatted(other)));
      }
      for (var certificate : needed) {
        names.remove(certificate.commonName());
        if (keys.contains(certificate.key()) || certificate.commonName().equals(member.value())) {
          spared.add(certificate.key());
          sharedWith.add(other);
        }
      }
    }
    names.add(member.value());
    return new Revoke(
        new Revocation(false, member.value(), keys, names, issuedBefore, spared), sharedWith);
  }

  /**
   * The former members that may still have a valid certificate.
   *
   * @param listed the names that the member list has ever had
   */
  public SortedSet<NodeId> unrevoked(Set<NodeId> listed) {
    var former = new TreeSet<>(listed);
    former.removeIf(member ->
        ledger.revocations().stream()
            .anyMatch(it -> !it.operator() && it.name().equals(member.value())));
    former.addAll(ledger.holders(now));
    former.removeAll(members);
    return former;
  }

  private List<CertificateFacts> held(NodeId member) {
    return ledger.heldBy(member).stream().map(HeldCertificate::facts).toList();
  }

  private static Decision busy(String text) {
    return new Refuse(new OperatorAnswer(OperatorAnswer.Result.BUSY, text));
  }
}
