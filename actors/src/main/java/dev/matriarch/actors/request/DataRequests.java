package dev.matriarch.actors.request;

import dev.matriarch.backup.restore.BackupListing;
import dev.matriarch.backup.restore.ClusterArchive;
import dev.matriarch.backup.restore.DropSearch;
import dev.matriarch.backup.restore.Dumps;
import dev.matriarch.backup.restore.RestoreTests;
import dev.matriarch.backup.restore.Restores;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.os.BlockingWork;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.sql.UnreplicatedWork;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.AcceptDataRequest;
import dev.matriarch.protocol.operator.request.BackupInspection;
import dev.matriarch.protocol.operator.request.DropSearchRequest;
import dev.matriarch.protocol.operator.request.DumpRequest;
import dev.matriarch.protocol.operator.request.RestoreRequest;
import dev.matriarch.protocol.operator.request.UpgradeRequest;
import dev.matriarch.protocol.response.ArchiveEnd;
import dev.matriarch.protocol.response.SwitchoverCheck;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.replacement.DataAcceptance;
import dev.matriarch.replacement.OwnAgent;
import dev.matriarch.replacement.PeerCall;
import dev.matriarch.replacement.ResponseJson;
import dev.matriarch.replacement.StepFailure;
import dev.matriarch.replacement.UpgradeLinks;
import dev.matriarch.upgrade.Upgrades;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Passes the requests that restore or replace the cluster's data to the work that they begin:
 * {@code accept-data}, {@code restore}, the inspection of backups, and {@code upgrade}. Used only
 * by the operator actor.
 */
public final class DataRequests {
  private final OwnAgent agent;
  private final DataAcceptance acceptance;

  /** These are absent on a witness. */
  private final Optional<Restores> restores;

  private final Optional<Dumps> dumps;
  private final Optional<Upgrades> upgrades;
  private final Optional<RestoreTests> tests;
  private final Optional<PostgresHost> host;

  public DataRequests(Optional<PostgresHost> host, UpgradeLinks links) {
    agent = links.cluster();
    this.host = host;
    tests = host.map(RestoreTests::new);
    acceptance = new DataAcceptance(host, agent);
    restores = host.map(it -> new Restores(it, agent, links));
    dumps = host.map(it -> new Dumps(it, agent::view, DumpRequest.COPY_KEPT_FOR));
    upgrades = host.map(it -> new Upgrades(it, links));
  }

  /** Continues the work of an earlier agent, once the record is known. */
  public void resume() {
    restores.ifPresent(Restores::resume);
    dumps.ifPresent(Dumps::resume);
    upgrades.ifPresent(Upgrades::resume);
  }

  /** Called every second. */
  public void look(NodeView view) {
    restores.ifPresent(Restores::look);
    tests.ifPresent(it -> it.look(view));
    if (tests.filter(it -> it.repeats(view, HostClock.now())).isPresent()) {
      take(BackupInspection.TEST, _ -> {});
    }
  }

  public void close() {
    tests.ifPresent(RestoreTests::close);
    restores.ifPresent(Restores::close);
    dumps.ifPresent(Dumps::close);
    upgrades.ifPresent(Upgrades::close);
  }

  public void take(AcceptDataRequest request, Consumer<OperatorAnswer> reply) {
    agent
        .views()
        .get()
        .ifPresentOrElse(
            it -> acceptance.take(request, it, reply),
            () -> reply.accept(OperatorAnswer.agentIsStarting()));
  }

  public void take(BackupInspection request, Consumer<OperatorAnswer> reply) {
    if (request == BackupInspection.TEST && dumps.filter(Dumps::hasCopy).isPresent()) {
      reply.accept(OperatorAnswer.notPossible("`matriarch restore --dump` is in progress"));
      return;
    }
    switch (request) {
      case TEST ->
          whenReady(
              tests,
              reply,
              it ->
                  reply.accept(
                      agent
                          .views()
                          .get()
                          .map(it::start)
                          .orElseGet(OperatorAnswer::agentIsStarting)));
      case LIST -> read("list-backups", reply, it -> new BackupListing(it, agent.view()).json());
      case ARCHIVE_END ->
          read(
              "check-archive",
              reply,
              it -> ResponseJson.write(ArchiveEnd.of(ClusterArchive.end(it, agent.view()))));
    }
  }

  public void take(DropSearchRequest request, Consumer<OperatorAnswer> reply) {
    read(
        "list-drops",
        reply,
        it -> ResponseJson.write(new DropSearch(it, agent.view()).part(request)));
  }

  public void checkSwitchover(Consumer<OperatorAnswer> reply) {
    read(
        "check-switchover",
        reply,
        it -> ResponseJson.write(UnreplicatedWork.of(it.local(), SwitchoverCheck.SEARCH_TIME)));
  }

  private interface Reading {
    String json(PostgresHost host) throws IOException, SQLException;
  }

  private void read(String task, Consumer<OperatorAnswer> reply, Reading reading) {
    whenReady(
        host,
        reply,
        it ->
            BlockingWork.start(
                task,
                () -> new OperatorAnswer(OperatorAnswer.Result.DONE, reading.json(it)),
                reply,
                e -> reply.accept(StepFailure.answer(e))));
  }

  public void take(RestoreRequest request, Consumer<OperatorAnswer> reply) {
    if (request instanceof RestoreRequest.Begin) {
      // It needs the space, and pgBackRest's lock.
      tests.ifPresent(it -> it.cancel("a restore was requested"));
    }
    whenReady(restores, reply, it -> it.take(request, reply));
  }

  public void take(DumpRequest request, Consumer<OperatorAnswer> reply) {
    if (request instanceof DumpRequest.Begin) {
      tests.ifPresent(it -> it.cancel("a dump was requested"));
    }
    whenReady(dumps, reply, it -> it.take(request, reply));
  }

  public void take(UpgradeRequest request, Consumer<OperatorAnswer> reply) {
    whenReady(upgrades, reply, it -> it.take(request, reply));
  }

  /** A witness only shows that its agent knows of upgrades. */
  public void take(PeerCall call, Consumer<OperatorAnswer> reply) {
    if (upgrades.isEmpty()) {
      reply.accept(new OperatorAnswer(OperatorAnswer.Result.DONE, ""));
    } else {
      whenReady(upgrades, reply, it -> it.take(call, reply));
    }
  }

  private <T> void whenReady(Optional<T> work, Consumer<OperatorAnswer> reply, Consumer<T> then) {
    if (work.isEmpty()) {
      reply.accept(OperatorAnswer.notPossible("this member is a witness, and has no data"));
    } else if (agent.views().get().flatMap(NodeView::record).isEmpty()) {
      reply.accept(OperatorAnswer.agentIsStarting());
    } else {
      then.accept(work.get());
    }
  }
}
