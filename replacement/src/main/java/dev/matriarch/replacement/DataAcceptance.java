package dev.matriarch.replacement;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.os.BlockingWork;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.AcceptDataPolicy;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.OperatorAnswer.Result;
import dev.matriarch.protocol.operator.request.AcceptDataRequest;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.Procedure;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Carries out the steps of {@code matriarch accept-data} on this member, one at a time. */
public final class DataAcceptance {
  private static final Logger LOG = LoggerFactory.getLogger(DataAcceptance.class);

  /** Absent on a witness. */
  private final Optional<PostgresHost> host;

  private final OwnAgent agent;
  private final Latest<OperatorAnswer> progress =
      new Latest<>(
          OperatorAnswer.notPossible(
              "this agent is not accepting any data. Run the command again."));

  public DataAcceptance(Optional<PostgresHost> host, OwnAgent agent) {
    this.host = host;
    this.agent = agent;
  }

  /** Returns at once; {@code reply} is called on another thread. */
  public void take(AcceptDataRequest request, NodeView view, Consumer<OperatorAnswer> reply) {
    BlockingWork.start(
        "accept-data", () -> answer(request, view), reply, e -> reply.accept(failed(e)));
  }

  private OperatorAnswer answer(AcceptDataRequest request, NodeView view)
      throws IOException, InterruptedException {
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
      throws IOException, InterruptedException {
    var conflict = agent.begin(Procedure.ACCEPT_DATA);
    if (conflict.isPresent()) {
      return new OperatorAnswer(Result.BUSY, conflict.get());
    }
    var isProposing = false;
    try {
      var check = check(request.offer(), view);
      var refusal = check.refusal(request, view);
      if (refusal.isPresent()) {
        return OperatorAnswer.notPossible(refusal.get());
      }
      if (!view.allMembers().containsAll(others.orElse(List.of()))) {
        return new OperatorAnswer(
            Result.WRONG, "the field others must name members of the cluster");
      }
      var data = check.data().orElseThrow();
      var id = check.isAccepted() ? data.generation() : request.id().orElseGet(NewData::newId);
      if (!check.isAccepted()) {
        agent.askNode(
            (now, it) -> new NodeInput.SwapAsked(now, it, request.offer().directory(), id));
      }
      if (others.isPresent()) {
        var holders = Stream.concat(Stream.of(view.self().node()), others.get().stream());
        propose(data.replacement(id, holders.distinct().toList()));
        isProposing = true;
      }
      return done(HexFormat.of().toHexDigits(id));
    } finally {
      if (!isProposing) {
        agent.end(Procedure.ACCEPT_DATA);
      }
    }
  }

  private void propose(RecordChange.Replace change) {
    progress.set(new OperatorAnswer(Result.BUSY, "the change is being proposed"));
    BlockingWork.start(
        "replace-data",
        () -> {
          agent.askNode((now, id) -> new NodeInput.ProposalAsked(now, id, change));
          return done("the cluster has accepted the data");
        },
        this::ended,
        e -> ended(failed(e)));
  }

  private void ended(OperatorAnswer answer) {
    if (answer.result() != Result.DONE) {
      LOG.warn("{}", answer.text());
    }
    agent.end(Procedure.ACCEPT_DATA);
    progress.set(answer);
  }

  private static OperatorAnswer done(String text) {
    return new OperatorAnswer(Result.DONE, text);
  }

  private static OperatorAnswer failed(Throwable failure) {
    return new OperatorAnswer(
        Result.FAILED, "could not accept the data: " + StepFailure.reason(failure));
  }
}
