package dev.matriarch.actors.link;

import com.typesafe.config.Config;
import dev.matriarch.postgres.os.BackgroundTask;
import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.dispatch.DispatcherPrerequisites;
import org.apache.pekko.dispatch.ExecutorServiceConfigurator;
import org.apache.pekko.dispatch.ExecutorServiceFactory;

/**
 * Runs a rarely used dispatcher as background tasks. Pekko's own pools start threads on demand, and
 * a failure to do so is fatal.
 */
public final class BackgroundExecutor extends ExecutorServiceConfigurator {

  /** Pekko requires this signature. */
  public BackgroundExecutor(Config config, DispatcherPrerequisites prerequisites) {
    super(config, prerequisites);
  }

  @Override
  public ExecutorServiceFactory createExecutorServiceFactory(String id, ThreadFactory unused) {
    return Shared::new;
  }

  /** The threads outlive the actor system, so a shutdown has no effect. */
  private static final class Shared extends AbstractExecutorService {
    @Override
    public void execute(Runnable work) {
      BackgroundTask.start("pekko", work);
    }

    @Override
    public void shutdown() {}

    @Override
    public List<Runnable> shutdownNow() {
      return List.of();
    }

    @Override
    public boolean isShutdown() {
      return false;
    }

    @Override
    public boolean isTerminated() {
      return false;
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
      return false;
    }
  }
}
