package dev.matriarch.actors.replacement;

import dev.matriarch.actors.postgres.PostgresHost;
import dev.matriarch.actors.postgres.os.BlockingWork;
import dev.matriarch.actors.postgres.os.Latest;
import dev.matriarch.actors.postgres.process.PostgresInstallation;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.AcceptDataPolicy;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.OperatorAnswer.Result;
import dev.matriarch.protocol.operator.request.AcceptDataRequest;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.status.NodeView;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Carries out the steps of {@code matriarch accept-data} on this member, one at a time. */
public final class DataAcceptance {
  private static final Logger LOG = LoggerFactory.getLogger(DataAcceptance.class);

  /** Absent on a witness. */
  private final Optional<PostgresHost> host;

  private final ReplacementProposal proposal;
  private final AtomicBoolean busy = new AtomicBoolean();
  private final Latest<OperatorAnswer> progress =
      new Latest<>(
          OperatorAnswer.notPossible(
              "this agent is not accepting any data. Run the command again."));

  public DataAcceptance(Optional<PostgresHost> host, ReplacementProposal proposal) {
    this.host = host;
    this.proposal = proposal;
  }

  /** Returns at once; {@code reply} is called on another thread. */
  public void take(AcceptDataRequest request, NodeView view, Consumer<OperatorAnswer> reply) {
    BlockingWork.start(
        "accept-data", () -> answer(request, view), reply, e -> reply.accept(failed(e)));
  }

  private OperatorAnswer answer(AcceptDataRequest request, NodeView view) throws IOException {
    return switch (request) {
      case AcceptDataRequest.Progress() -> progress.get();
      case AcceptDataRequest.CheckBinaries(var major) ->
          host.isPresent()
                  && host.get().resources().tools().find(Optional.of(major))
                      instanceof PostgresInstallation.Search.Missing(var reason)
              ? OperatorAnswer.notPossible(reason)
              : done("no binaries are missing");
      case AcceptDataRequest.Check(var offer) -> done(check(offer, view).json(view));
      case AcceptDataRequest.Prepare prepare -> exclusively(prepare, Optional.empty(), view);
      case AcceptDataRequest.Accept(var prepare, var others) ->
          exclusively(prepare, Optional.of(others), view);
    };
  }

  private DataCheck check(AcceptDataRequest.Offer offer, NodeView view) throws IOException {
    var problems = new ArrayList<>(AcceptDataPolicy.problems(view, offer.ignoresUnreachable()));
    if (host.isEmpty()) {
      return new DataCheck(Optional.empty(), false, problems);
    }
    var source = NewData.in(host.get(), offer.directory());
    var found = source.inspect();
    var isAccepted =
        source.swap().isEmpty()
            && view.record()
                .flatMap(record ->
                    found
                        .data()
                        .filter(it -> AcceptDataPolicy.isAccepted(view.self().node(), record, it)))
                .isPresent();
    problems.addAll(found.problems());
    return new DataCheck(found.data(), isAccepted, isAccepted ? List.of() : problems);
  }

  /**
   * Prepares the data.
   *
   * @param others the further holders, if the replacement is to be proposed too
   */
  private OperatorAnswer exclusively(
      AcceptDataRequest.Prepare request, Optional<List<NodeId>> others, NodeView view)
      throws IOException {
    if (!busy.compareAndSet(false, true)) {
      return new OperatorAnswer(Result.BUSY, "this agent is already accepting data");
    }
    var isProposing = false;
    try {
      var check = check(request.offer(), view);
      var refusal = check.refusal(request, view);
      if (refusal.isPresent()) {
        return OperatorAnswer.notPossible(refusal.get());
      }
      if (!view.everybody().containsAll(others.orElse(List.of()))) {
        return new OperatorAnswer(
            Result.WRONG, "the field others must name members of the cluster");
      }
      var data = check.data().orElseThrow();
      var id =
          check.isAccepted() ? data.generation() : request.id().orElseGet(DataAcceptance::newId);
      if (!check.isAccepted()) {
        NewData.in(host.orElseThrow(), request.offer().directory()).prepare(id);
      }
      if (others.isPresent()) {
        var holders = Stream.concat(Stream.of(view.self().node()), others.get().stream());
        propose(data.replacement(id, holders.distinct().toList()));
        isProposing = true;
      }
      return done(HexFormat.of().toHexDigits(id));
    } finally {
      if (!isProposing) {
        busy.set(false);
      }
    }
  }

  private void propose(RecordChange.Replace change) {
    Consumer<String> waiting = it -> progress.set(new OperatorAnswer(Result.BUSY, it));
    waiting.accept("the change is being proposed");
    BlockingWork.start(
        "replace-data",
        () ->
            switch (proposal.run(change, waiting)) {
              case Outcome.Done(var text) -> done(text);
              case Outcome.Failed(var reason) -> failed(reason);
            },
        this::ended,
        e -> ended(failed(e)));
  }

  private void ended(OperatorAnswer answer) {
    if (answer.result() != Result.DONE) {
      LOG.warn("{}", answer.text());
      host.ifPresent(it -> it.resources().proposedGeneration().set(Optional.empty()));
    }
    progress.set(answer);
    busy.set(false);
  }

  private static long newId() {
    return new SecureRandom().nextLong(1, Long.MAX_VALUE);
  }

  private static OperatorAnswer done(String text) {
    return new OperatorAnswer(Result.DONE, text);
  }

  private static OperatorAnswer failed(Object reason) {
    return new OperatorAnswer(Result.FAILED, "could not accept the data: " + reason);
  }
}
