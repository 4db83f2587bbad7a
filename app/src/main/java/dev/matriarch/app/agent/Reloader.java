package dev.matriarch.app.agent;

import dev.matriarch.app.tls.AgentTls;
import dev.matriarch.postgres.os.BackgroundTask;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/** Reloads the configuration and the certificates, and reports that to systemd. */
final class Reloader {
  private final MemberFile file;
  private final Optional<AgentTls> tls;
  private final Runnable awaitStart;
  private final Runnable apply;
  private final AtomicBoolean isDue = new AtomicBoolean();

  /**
   * @param awaitStart blocks until the agent has started
   * @param apply is called after a valid file has been loaded
   */
  Reloader(MemberFile file, Optional<AgentTls> tls, Runnable awaitStart, Runnable apply) {
    this.file = file;
    this.tls = tls;
    this.awaitStart = awaitStart;
    this.apply = apply;
  }

  /** Returns at once. Any number of requests during a reload cause one more reload. */
  void request() {
    if (!isDue.getAndSet(true)) {
      BackgroundTask.start("reload", this::reload);
    }
  }

  private synchronized void reload() {
    awaitStart.run(); // systemd would mistake the end of a reload for the end of the start
    isDue.set(false);
    ServiceNotice.notifySystemd(ServiceNotice.reloading());
    try {
      if (file.reload()) {
        apply.run();
      }
      tls.ifPresent(AgentTls::reload);
    } finally {
      ServiceNotice.notifySystemd(ServiceNotice.READY);
    }
  }
}
