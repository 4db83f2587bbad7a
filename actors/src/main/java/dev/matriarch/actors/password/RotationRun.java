package dev.matriarch.actors.password;

import dev.matriarch.config.password.RotatedSettings;
import dev.matriarch.config.settings.RestApiSettings;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.password.Account;
import dev.matriarch.protocol.password.RotationPolicy;
import dev.matriarch.protocol.password.RotationRequest;
import dev.matriarch.protocol.password.RotationSteps;
import dev.matriarch.protocol.password.Rotations;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.replacement.StepFailure;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;

/** Performs the {@link RotationSteps} of one request on the leader. It blocks. */
public final class RotationRun {
  private static final Duration POLL_EVERY = Duration.ofMillis(20);

  /** Sends this member's rotations to a member, which may be this one. */
  public interface Offers {
    CompletableFuture<Receipt> send(NodeId member, List<Account> planned);
  }

  private final LocalPasswords local;
  private final Offers offers;
  private final Set<NodeId> certified;
  private final RotationRequest request;
  private final List<Account> accounts;
  private final List<String> lines = new ArrayList<>();
  private Optional<String> lookupObstacle = Optional.empty();
  private final Set<NodeId> absent = new TreeSet<>();

  /**
   * @param certified see {@link NodeView#allMembers(Set)}
   */
  public RotationRun(
      LocalPasswords local, Offers offers, Set<NodeId> certified, RotationRequest request) {
    this.certified = certified;
    this.local = local;
    this.offers = offers;
    this.request = request;
    accounts =
        request.accounts().isEmpty()
            ? List.copyOf(RotatedSettings.logins(local.settings().get()).keySet())
            : request.accounts().stream().distinct().sorted().toList();
  }

  public OperatorAnswer run() {
    try {
      check();
    } catch (StepFailure e) {
      return OperatorAnswer.notPossible(StepFailure.reason(e));
    }
    for (var account : accounts) {
      if (account == Account.PGBOUNCER && lookupObstacle.isPresent()) {
        lines.add("The pgbouncer password was not rotated: " + lookupObstacle.get());
        continue;
      }
      try {
        rotate(account);
        lines.add("Rotated the %s password.".formatted(account.text()));
      } catch (StepFailure e) {
        lines.addFirst(
            "the rotation of the %s password was interrupted: %s Run the command again."
                .formatted(account.text(), StepFailure.reason(e)));
        return new OperatorAnswer(OperatorAnswer.Result.FAILED, String.join("\n", lines));
      }
    }
    absent.forEach(
        it -> lines.add("%s is unreachable, and catches up when it returns.".formatted(it)));
    return new OperatorAnswer(OperatorAnswer.Result.DONE, String.join("\n", lines));
  }

  private void check() {
    if (accounts.isEmpty()) {
      throw new StepFailure("no account has a password in the configuration.");
    }
    var roles = RotatedSettings.roles(local.settings().get()).values();
    for (var account : accounts) {
      var name = login(account).username();
      if (account.isRole() && roles.stream().filter(it -> it.username().equals(name)).count() > 1) {
        throw new StepFailure(
            "postgresql.authentication names role %s more than once. Use separate roles, or change the password manually."
                .formatted(name));
      }
    }
    var _ = share(List.of()); // another member may know more of an interrupted rotation
    var receipts = share(accounts);
    var own = local.logins();
    lookupObstacle = lookupObstacle(receipts);
    receipts.forEach((member, receipt) ->
        receipt
            .logins()
            .forEach((account, login) -> {
              if (accounts.contains(account) && !login.equals(own.get(account))) {
                var text =
                    "the %s login of %s differs from the leader's. Correct the configuration files, and reload the agents."
                        .formatted(account.text(), member);
                if (account != Account.PGBOUNCER) {
                  throw new StepFailure(text);
                }
                lookupObstacle = Optional.of(text);
              }
            }));
    // With "all", a PgBouncer that the operator configures must not keep the other passwords from
    // changing.
    if (lookupObstacle.isPresent() && !request.accounts().isEmpty()) {
      throw new StepFailure(lookupObstacle.get());
    }
  }

  private static Optional<String> lookupObstacle(Map<NodeId, Receipt> receipts) {
    return receipts.entrySet().stream()
        .flatMap(
            it -> it.getValue().lookupObstacle().map(text -> it.getKey() + ": " + text).stream())
        .findFirst();
  }

  private void rotate(Account account) {
    var wanted =
        request
            .password()
            .or(() ->
                RotationSteps.unfinished(
                    local.store().get().of(account), login(account).password()))
            .orElseGet(RotationRun::generate);
    var achieved = RotationSteps.Achieved.NOTHING;
    while (true) {
      var term = viewAsLeader().record().orElseThrow().term();
      var stored = local.store().get().of(account);
      var step =
          RotationSteps.next(account, term, stored, login(account).password(), wanted, achieved);
      switch (step) {
        case RotationSteps.Save(var rotation) -> save(new Rotations(Map.of(account, rotation)));
        case RotationSteps.Share() -> {
          var obstacle =
              lookupObstacle(share(account == Account.PGBOUNCER ? List.of(account) : List.of()));
          if (obstacle.isPresent()) {
            throw new StepFailure(obstacle.get());
          }
        }
        case RotationSteps.AlterRole() -> {
          if (local.alterRole(account, true) instanceof Outcome.Failed(var reason)) {
            throw new StepFailure(reason + ".");
          }
        }
        case RotationSteps.Finished() -> {
          return;
        }
      }
      achieved = achieved.after(step, stored);
    }
  }

  private Map<NodeId, Receipt> share(List<Account> planned) {
    var calls = new TreeMap<NodeId, CompletableFuture<Receipt>>();
    while (true) {
      // A member may leave or return during the wait.
      var view = viewAsLeader();
      var reachable = RotationPolicy.reachable(view);
      calls.keySet().retainAll(reachable);
      reachable.forEach(member -> calls.computeIfAbsent(member, it -> offers.send(it, planned)));
      if (calls.values().stream().allMatch(CompletableFuture::isDone)) {
        view.allMembers(certified).stream()
            .filter(it -> !reachable.contains(it))
            .forEach(absent::add);
        var receipts = new TreeMap<NodeId, Receipt>();
        calls.forEach((member, call) -> receipts.put(member, accept(member, call)));
        return receipts;
      }
      LockSupport.parkNanos(POLL_EVERY.toNanos());
    }
  }

  private Receipt accept(NodeId member, CompletableFuture<Receipt> call) {
    if (call.isCompletedExceptionally()) {
      throw new StepFailure(
          "the agent of %s does not respond. Check `matriarch doctor`.".formatted(member));
    }
    var receipt = call.join();
    require(member, receipt);
    save(receipt.rotations());
    return receipt;
  }

  private void save(Rotations rotations) {
    require(local.settings().get().name(), local.receive(rotations, List.of()));
  }

  private static void require(NodeId member, Receipt receipt) {
    if (receipt.obstacle().isPresent()) {
      throw new StepFailure(member + ": " + receipt.obstacle().get());
    }
  }

  private NodeView viewAsLeader() {
    if (Thread.currentThread().isInterrupted()) {
      throw new StepFailure("the agent is stopping.");
    }
    var view = local.view().get().orElseThrow(() -> new StepFailure("the agent is starting."));
    var obstacle = RotationPolicy.obstacle(view, certified, accounts, HostClock.now());
    if (obstacle.isPresent()) {
      throw new StepFailure(obstacle.get());
    }
    return view;
  }

  private RestApiSettings.Login login(Account account) {
    return Optional.ofNullable(RotatedSettings.logins(local.settings().get()).get(account))
        .orElseThrow(() ->
            new StepFailure(
                "the leader's configuration has no %s password.".formatted(account.text())));
  }

  private static String generate() {
    var random = new byte[16];
    new SecureRandom().nextBytes(random);
    return HexFormat.of().formatHex(random);
  }
}
