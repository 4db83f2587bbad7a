package dev.matriarch.protocol.certificate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.NodeId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CertificateRulesTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final NodeId C = new NodeId("c");
  private static final long NOW = 100;
  private static final CertificateFacts OF_A = certificate("a", "a1", 10);
  private static final CertificateFacts OF_B = certificate("b", "b1", 10);
  private static final CertificateFacts OF_C = certificate("c", "c1", 10);

  private static CertificateFacts certificate(String name, String key, long issued) {
    return new CertificateFacts(false, name, key, issued, 1000);
  }

  private static CertificateLedger holding(Map<NodeId, CertificateFacts> all) {
    return CertificateLedger.holding(
        all.entrySet().stream()
            .map(it -> new HeldCertificate(it.getKey(), it.getValue(), false, it.toString()))
            .toList());
  }

  /** Only a is reachable. */
  private static RevocationPolicy policy(Map<NodeId, CertificateFacts> known, NodeId... members) {
    return new RevocationPolicy(
        holding(known), Set.of(members), Map.of(A, known.getOrDefault(A, OF_A)), NOW);
  }

  private static Revocation revocation(RevocationPolicy.Decision decision) {
    assertThat(decision).isInstanceOf(RevocationPolicy.Revoke.class);
    return ((RevocationPolicy.Revoke) decision).revocation();
  }

  @Test
  void aReplacedHostIsRevokedBeforeItsSuccessorHasACertificate() {
    var revoked = revocation(policy(Map.of(C, OF_C), A, C).replace(C, Optional.empty()));

    assertThat(revoked.covers(OF_C)).isTrue();
    assertThat(revoked.covers(certificate("c", "c2", NOW))).isFalse();
  }

  @Test
  void aRemovalCoversKeysThatNoAgentHasSeenButNotLaterOnes() {
    var revoked = revocation(policy(Map.of(B, OF_B), A, B).revoke(C));

    assertThat(List.of(OF_C, certificate("c", "c2", NOW - 1))).allMatch(revoked::covers);
    assertThat(
            List.of(
                OF_A,
                OF_B,
                certificate("c", "c3", NOW),
                new CertificateFacts(true, "c", "person", 10, 1000)))
        .noneMatch(revoked::covers);
  }

  @Test
  void aKnownKeyStaysRevokedHoweverItIsSignedAgain() {
    var revoked =
        revocation(policy(Map.of(C, certificate("db3.example.com", "c1", 10)), A).revoke(C));

    assertThat(
            List.of(certificate("other", "c1", NOW + 50), certificate("db3.example.com", "c0", 5)))
        .allMatch(revoked::covers);
  }

  @Test
  void aReplacementSparesOnlyTheNewHostUntilThatIsReplacedToo() {
    var next = certificate("c", "c2", NOW - 5);
    var first = revocation(policy(Map.of(C, OF_C), A, C).replace(C, Optional.of(next)));
    var second =
        revocation(
            policy(Map.of(C, next), A, C).replace(C, Optional.of(certificate("c", "c3", NOW))));

    assertThat(first.covers(OF_C)).isTrue();
    assertThat(first.covers(next)).isFalse();
    assertThat(CertificateLedger.revoking(Set.of(first, second)).revokes(next)).isTrue();
  }

  @Test
  void aRunningMemberLosesOnlyItsEarlierCertificates() {
    var revoked = revocation(policy(Map.of(A, OF_A), A).revoke(A));

    assertThat(revoked.covers(certificate("a", "a0", 5))).isTrue();
    assertThat(List.of(OF_A, certificate("a", "not installed yet", 20))).noneMatch(revoked::covers);
  }

  @Test
  void noMemberIsLockedOutWhicheverKeysAndNamesAreShared() {
    var all =
        Stream.of("a", "b", "c", "*", "")
            .flatMap(name -> Stream.of("1", "2", "3").map(key -> certificate(name, key, 10)))
            .toList();
    for (var a : all) {
      for (var b : all) {
        for (var c : all) {
          var decision = (RevocationPolicy.Revoke) policy(Map.of(A, a, B, b, C, c), A, B).revoke(C);
          var isShared = c.key().equals(a.key()) || c.key().equals(b.key());

          assertThat(List.of(a, b)).noneMatch(decision.revocation()::covers);
          assertThat(isShared ? !decision.sharedWith().isEmpty() : decision.revocation().covers(c))
              .isTrue();
        }
      }
    }
  }

  @Test
  void aRevocationThatCouldLockOutAMemberIsRefused() {
    assertThat(
            List.of(
                policy(Map.of(), A, B).revoke(C),
                policy(Map.of(B, OF_B), A, B).revoke(B),
                policy(Map.of(), A).replace(A, Optional.of(certificate("a", "a2", NOW)))))
        .hasOnlyElementsOfType(RevocationPolicy.Refuse.class);
  }

  @Test
  void formerMembersAreReportedUntilTheyAreRevoked() {
    var before = policy(Map.of(C, OF_C), A);
    var revocations = Set.of(revocation(before.revoke(B)), revocation(before.revoke(C)));
    var after =
        new RevocationPolicy(
            before.ledger().merge(CertificateLedger.revoking(revocations)),
            before.members(),
            before.running(),
            NOW);

    assertThat(before.unrevoked(Set.of(A, B))).containsExactly(B, C);
    assertThat(after.unrevoked(Set.of(A, B))).isEmpty();
  }

  @Test
  void anOutdatedLedgerUndoesNoRevocation() {
    var old = holding(Map.of(A, OF_A, C, OF_C));
    var change = CertificateLedger.revoking(Set.of(revocation(policy(Map.of(), A).revoke(C))));
    var merged = change.merge(old);

    assertThat(merged).isEqualTo(old.merge(change)).isEqualTo(merged.merge(old));
    assertThat(merged.revokes(OF_C)).isTrue();
    assertThat(merged.heldBy(C)).isEmpty();
    assertThat(old.includes(change)).isFalse();
  }

  @Test
  void dailyNewKeysDoNotGrowTheLedger() {
    var ledger =
        IntStream.range(0, 50)
            .mapToObj(day -> holding(Map.of(A, certificate("a", "key" + day, day))))
            .reduce(CertificateLedger.EMPTY, CertificateLedger::merge);

    assertThat(ledger.held())
        .map(it -> it.facts().issued())
        .containsExactly(49L, 48L, 47L, 46L, 45L);
  }

  @Test
  void aRenewalReplacesOnlyAnOlderCertificateForTheSameKey() {
    var renewal = new HeldCertificate(A, certificate("a", "a1", 50), true, "");
    var reported = holding(Map.of(A, renewal.facts()));
    var ledger = CertificateLedger.holding(List.of(renewal)).merge(reported);

    assertThat(ledger.renewalOf(OF_A, NOW)).contains(renewal);
    assertThat(ledger.renewalOf(OF_A, 1000)).isEmpty();
    assertThat(ledger.renewalOf(certificate("a", "a1", 60), NOW)).isEmpty();
    assertThat(ledger.renewalOf(certificate("a", "a2", 10), NOW)).isEmpty();
    assertThat(reported.renewalOf(OF_A, NOW))
        .as("an operator may go back to an older file")
        .isEmpty();
  }
}
