package dev.matriarch.protocol.callback;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.callback.CallbackState.Call;
import dev.matriarch.protocol.postgres.PgRole;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class CallbackStateTest {
  private static final CallbackState PRIMARY = running(PgRole.PRIMARY, "1");
  private static final CallbackState REPLICA = running(PgRole.REPLICA, "1");

  private static CallbackState running(PgRole role, String start) {
    return new CallbackState(true, Optional.of(role), Optional.of(start));
  }

  private static CallbackState stopped(CallbackState server) {
    return new CallbackState(false, server.role(), server.start());
  }

  @Test
  void aServerThatIsFoundRunningIsTakenForStarted() {
    assertThat(PRIMARY.since(CallbackState.UNKNOWN))
        .contains(new Call(Hook.ON_START, PgRole.PRIMARY));
    assertThat(PRIMARY.since(PRIMARY)).isEmpty();
  }

  @Test
  void aRoleChangeThatNeededAStartCallsOnlyOnRoleChange() {
    assertThat(PRIMARY.since(REPLICA)).contains(new Call(Hook.ON_ROLE_CHANGE, PgRole.PRIMARY));
    assertThat(running(PgRole.REPLICA, "2").since(stopped(PRIMARY)))
        .contains(new Call(Hook.ON_ROLE_CHANGE, PgRole.REPLICA));
  }

  @Test
  void onStopGetsTheRoleThatTheServerHad() {
    assertThat(stopped(PRIMARY).since(PRIMARY)).contains(new Call(Hook.ON_STOP, PgRole.PRIMARY));
    assertThat(stopped(PRIMARY).since(stopped(PRIMARY))).isEmpty();
    assertThat(running(PgRole.PRIMARY, "2").since(stopped(PRIMARY)))
        .contains(new Call(Hook.ON_START, PgRole.PRIMARY));
  }

  @Test
  void anUnobservedRestartIsDetectedByTheStartTime() {
    assertThat(running(PgRole.REPLICA, "2").since(REPLICA))
        .contains(new Call(Hook.ON_RESTART, PgRole.REPLICA));
  }
}
