package dev.matriarch.persistence.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.matriarch.config.settings.EtcdSettings;
import dev.matriarch.config.settings.EtcdSettings.Login;
import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.EtcdWrite.Outcome;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An etcd that has users. */
@Tag("etcd")
class EtcdUsersTest {
  private static final EtcdWrite WRITE =
      new EtcdWrite(List.of(), List.of(new EtcdChange.Initialize("")));

  private static Optional<EtcdServers> started = Optional.empty();

  @BeforeAll
  static void start() throws IOException {
    started = Optional.of(EtcdServers.start(1));
    ask("user/add", "{'name':'root','password':'r'}");
    ask("role/add", "{'name':'root'}");
    ask("user/grant", "{'user':'root','role':'root'}");
    ask("role/add", "{'name':'agents'}");
    ask(
        "role/grant",
        "{'name':'agents','perm':{'permType':'READWRITE','key':'%s','range_end':'%s'}}"
            .formatted(base64("/service/"), base64("/service0")));
    ask("user/add", "{'name':'agent','password':'secret'}");
    ask("user/grant", "{'user':'agent','role':'agents'}");
    ask("user/add", "{'name':'stranger','password':'secret'}");
    ask("enable", "{}");
  }

  private static void ask(String path, String body) {
    var _ = started.orElseThrow().post(0, "/v3/auth/" + path, body.replace('\'', '"'));
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }

  @AfterAll
  static void end() {
    started.ifPresent(EtcdServers::close);
  }

  private static EtcdStore as(String user, String password) {
    return store(Optional.of(new Login(user, password)));
  }

  private static EtcdStore store(Optional<Login> login) {
    return new EtcdStore(
        new EtcdSettings(
            EtcdServers.PREFIX,
            started.orElseThrow().clients(),
            Optional.empty(),
            false,
            login,
            Optional.empty(),
            Optional.empty(),
            EtcdSettings.Verification.FULL));
  }

  private static String refusal(EtcdStore store) {
    try (store) {
      var refused = catchThrowableOfType(EtcdCallException.class, store::read);
      assertThat(refused.isRefusal()).as(refused.toString()).isTrue();
      return refused.toString();
    }
  }

  @Test
  void anOrdinaryUserLearnsTheQuota() {
    try (var store = as("agent", "secret")) {
      assertThat(store.space().servers()).map(it -> it.quota() >> 30).containsExactly(2L);
    }
  }

  @Test
  void aUserReadsWritesAndWatchesAlsoAfterEtcdHasForgottenIt() throws EtcdCallException {
    var bell = new Semaphore(0);
    try (var store = as("agent", "secret")) {
      store.watch(bell::release);
      assertThat(store.write(WRITE)).isInstanceOf(Outcome.Done.class);
      assertThat(store.renew(store.grant(Duration.ofSeconds(5)).id())).isPresent();
      started.orElseThrow().kill(0);
      started.orElseThrow().startAgain(0);
      EtcdServers.await(
          "an answer after the restart",
          () -> {
            try {
              return store.read().initialize().value().isPresent();
            } catch (EtcdCallException e) {
              assertThat(e.isRefusal()).as(e.toString()).isFalse();
              return false;
            }
          });
      assertThat(store.write(WRITE)).isInstanceOf(Outcome.Done.class);
      bell.drainPermits();
      EtcdServers.await(
          "a bell for a change",
          () -> {
            assertThat(store.write(WRITE)).isInstanceOf(Outcome.Done.class);
            return bell.tryAcquire();
          });
    }
  }

  @Test
  void theErrorForARefusedLoginOrPermissionSaysWhatToChange() {
    assertThat(refusal(as("agent", "wrong")))
        .contains("Correct etcd3.username and etcd3.password")
        .doesNotContain("wrong");
    assertThat(refusal(store(Optional.empty()))).contains("Set etcd3.username");
    assertThat(refusal(as("stranger", "secret")))
        .contains("permission denied. Grant the user 'stranger' a role")
        .contains(EtcdServers.PREFIX);
  }
}
