package dev.matriarch.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.pem.ClientTls;
import dev.matriarch.config.settings.AllowedHost;
import dev.matriarch.config.settings.RestApiSettings;
import dev.matriarch.config.settings.RestApiSettings.Allowlist;
import dev.matriarch.config.settings.RestApiSettings.Login;
import dev.matriarch.config.settings.RestApiSettings.ServerTokens;
import dev.matriarch.http.exchange.Answer;
import dev.matriarch.protocol.model.Endpoint;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class AccessControlTest {
  private static final Optional<Answer> DENIED = Optional.of(Answer.text(403, "Access is denied"));

  private static Optional<Answer> denied(String from, boolean members, String... allowed) {
    return denied(from, members, Optional.empty(), allowed);
  }

  private static Optional<Answer> denied(
      String from, boolean members, Optional<Login> login, String... allowed) {
    return gate(members, login, allowed)
        .admit(caller(from), Optional.empty())
        .toCompletableFuture()
        .join()
        .refusal();
  }

  private static Caller caller(String address) {
    return new Caller(InetAddress.ofLiteral(address), Optional.empty(), false);
  }

  private static AccessControl gate(boolean members, Optional<Login> login, String... allowed) {
    var at = new Endpoint("127.0.0.1", 8008);
    var hosts = Stream.of(allowed).map(AllowedHost::parse).flatMap(Optional::stream).toList();
    var settings =
        new RestApiSettings(
            at,
            at,
            login,
            new Allowlist(hosts, members),
            Optional.empty(),
            Map.of(),
            ServerTokens.ORIGINAL,
            true,
            ClientTls.DEFAULT);
    return new AccessControl(
        new RestPort(settings, Optional.empty()), () -> List.of("10.0.0.1", "10.0.0.2"));
  }

  @Test
  void withoutALoginOrAListOnlyLoopbackAndTheMembersMayPass() {
    assertThat(denied("127.0.0.1", false)).isEmpty();
    assertThat(denied("::1", false)).isEmpty();
    assertThat(denied("10.0.0.2", false)).isEmpty();
    assertThat(denied("192.0.2.1", false).map(Answer::status)).contains(403);
  }

  @Test
  void aLoginIsAcceptedFromAnyAddress() {
    var login = new Login("admin", "secret");
    var admission =
        gate(false, Optional.of(login))
            .admit(caller("192.0.2.1"), Optional.of(BasicAuth.header(login)));

    assertThat(admission.toCompletableFuture().join().isLogin()).isTrue();
  }

  @Test
  void withoutAListALeaderThatIsNoLongerAMemberMayMakeAFailsafeCall() {
    var admission =
        gate(false, Optional.empty()).admitLeader(caller("192.0.2.1"), Optional.empty());

    assertThat(admission.toCompletableFuture().join().refusal()).isEmpty();
  }

  @Test
  void onlyAddressesOnTheAllowlistAreAdmitted() {
    assertThat(denied("192.0.2.1", false, "10.9.9.9", "192.0.2.0/24")).isEmpty();
    assertThat(denied("127.0.0.1", false, "localhost")).isEmpty();
    assertThat(denied("192.0.3.1", false, "192.0.2.0/24", "localhost")).isEqualTo(DENIED);
  }

  @Test
  void membersMayPassIfTheyAreIncluded() {
    assertThat(denied("10.0.0.2", true)).isEmpty();
    assertThat(denied("10.0.0.3", true)).isEqualTo(DENIED);
    assertThat(denied("10.0.0.3", true, "10.0.0.3")).isEmpty();
    assertThat(denied("10.0.0.2", false, "10.0.0.3")).isEqualTo(DENIED);
  }

  @Test
  void theAddressComesBeforeTheLogin() {
    var login = Optional.of(new Login("admin", "secret"));
    assertThat(denied("10.0.0.3", false, login, "10.0.0.4")).isEqualTo(DENIED);
    assertThat(denied("10.0.0.4", false, login, "10.0.0.4").map(Answer::status)).contains(401);
  }

  @Test
  void anIncludedMemberMayMakeAFailsafeCall() {
    var accessControl = gate(true, Optional.empty(), "10.9.9.9");

    assertThat(
            accessControl
                .admitLeader(caller("10.0.0.2"), Optional.empty())
                .toCompletableFuture()
                .join()
                .refusal())
        .isEmpty();
    assertThat(
            accessControl
                .admitLeader(caller("10.0.0.3"), Optional.empty())
                .toCompletableFuture()
                .join()
                .refusal())
        .isEqualTo(DENIED);
  }
}
