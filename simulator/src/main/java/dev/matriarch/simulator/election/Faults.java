package dev.matriarch.simulator.election;

import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.mutation.Mutation;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Injects random faults and operator requests. Each run draws its own weights for them. */
final class Faults {
  private static final List<Class<? extends ElectionMessage>> KINDS =
      List.of(
          ElectionMessage.Beat.class,
          ElectionMessage.Granted.class,
          ElectionMessage.Promise.class,
          ElectionMessage.Refused.class,
          ElectionMessage.Accept.class,
          ElectionMessage.Accepted.class,
          ElectionMessage.Release.class);

  private record Fault(double weight, Runnable action) {}

  private final ElectionWorld world;
  private final Dice dice;
  private final List<Fault> faults = new ArrayList<>();
  private final double total;
  final Losses losses;

  Faults(ElectionWorld world) {
    this.world = world;
    dice = world.dice.stream("faults");
    losses = new Losses(world, this);
    fault(3, this::pause);
    fault(2, this::crashAgent);
    fault(1.5, this::crashHost);
    fault(1, this::crashPostgres);
    fault(3, this::cutOff);
    fault(2, this::cutSome);
    fault(1, this::hangAndCutOff);
    fault(1, this::slow);
    fault(1, this::comeBackSlow);
    fault(1, this::mute);
    fault(1, this::isolateAndRestartVoters);
    fault(1, this::changeTtlThenIsolate);
    // Some runs lose disks much more often.
    var diskLossFactor = world.setup.synchronous() && dice.hits(0.4) ? 8 : 1;
    fault(1.5 * diskLossFactor, losses::loseStore);
    fault(0.5 * diskLossFactor, losses::findStore);
    fault(1.0 * diskLossFactor, losses::wipe);
    fault(0.5 * diskLossFactor, losses::restore);
    fault(0.3 * diskLossFactor, losses::rollBack);
    fault(0.5, this::toggleNofailover);
    fault(0.5, this::failDisk);
    fault(0.5, losses::removeVoter);
    fault(3, this::configure);
    fault(2.5, this::switchOver);
    fault(1, this::stopAgent);
    fault(0.5, this::stall);
    fault(0.5, this::restartPostgres);
    fault(0.3, this::hangCommits);
    if (world.mutation == Mutation.NONE) {
      fault(1, this::slowDisks);
    }
    total = faults.stream().mapToDouble(Fault::weight).sum();
  }

  private void fault(double weight, Runnable action) {
    faults.add(new Fault(weight * dice.of(0.1, 0.5, 1, 3), action));
  }

  void begin() {
    var identifier = "old@" + dice.between(1, 1000);
    var withData =
        switch (world.mutation) {
          case FOUNDED_BESIDE_DATA -> 0.3;
          case BOOTSTRAP_IGNORES_UNKNOWN_WAL -> 1.0;
          default -> dice.of(0, 0, 0, 0.4, 1);
        };
    var late = dice.hits(0.3) ? dice.of(List.copyOf(world.members())) : null;
    for (var host : world.hosts()) {
      if (!host.witness && dice.hits(withData)) {
        var own = dice.hits(0.1) ? host.id + "'s own" : identifier;
        host.postgres.has(Wal.initial(own).grown(dice.between(0, 300)));
      }
      var at = host.id.equals(late) ? dice.between(5_000_000, 20_000_000) : 300_000;
      world.time.after(dice.between(0, at), host::start);
    }
    world.repeatDuringFaults(
        world.setup.faultEveryUs(),
        () -> {
          losses.backUp();
          injectOne();
        });
  }

  /** Schedules the second part of a fault. It is skipped if the fault phase has ended by then. */
  void soon(long delayUs, Runnable action) {
    world.time.after(
        delayUs,
        () -> {
          if (world.injectsFaults) {
            action.run();
          }
        });
  }

  private void injectOne() {
    var at = dice.stream("kind").between(0, (long) (total * 1000)) / 1000.0;
    for (var fault : faults) {
      at -= fault.weight();
      if (at <= 0) {
        fault.action().run();
        return;
      }
    }
  }

  /** Ends the fault phase, and repairs the network, disks and hung processes. */
  void end() {
    world.network.calm();
    for (var host : world.hosts()) {
      host.agent.crashAt = Optional.empty();
      host.agent.wake();
      host.diskFails = false;
      host.saveUs = 0;
      host.commitsHang = false;
      host.stalled = false;
    }
    new NofailoverTags(world).review();
  }

  ElectionHost randomHost() {
    return dice.of(List.copyOf(world.hosts()));
  }

  ElectionHost leaderOrRandomHost() {
    var leader = world.hosts().stream().filter(it -> it.lease().isPresent()).findFirst();
    return dice.hits(0.6) ? leader.orElseGet(this::randomHost) : randomHost();
  }

  void note(ElectionHost host, String text) {
    host.note(() -> "*** " + text);
  }

  private long randomDurationUs() {
    return dice.between(1_000, dice.hits(0.5) ? 600_000 : 2 * world.setup.longTtlMs() * 1000);
  }

  private void pause() {
    var host = leaderOrRandomHost();
    var forUs = randomDurationUs();
    note(host, "agent hangs for " + forUs + " us");
    host.agent.pause(forUs);
  }

  private void crashAgent() {
    var host = leaderOrRandomHost();
    var point = dice.of(List.of(ElectionAgent.CrashPoint.values()));
    host.agent.crashSoon(point, dice.between(1_000, dice.hits(0.6) ? 200_000 : 2_000_000));
  }

  private void crashHost() {
    var host = leaderOrRandomHost();
    if (host.on) {
      var forUs = dice.between(50_000, 4_000_000);
      note(host, "the host is off for " + forUs + " us");
      host.crash(forUs);
    }
  }

  private void crashPostgres() {
    var host = leaderOrRandomHost();
    note(host, "PostgreSQL crashes");
    host.postgres.died();
  }

  /** The disk of the voter state is full for a while. The agent must recover without a restart. */
  private void failDisk() {
    var host = leaderOrRandomHost();
    if (host.on && host.agent.isUp()) {
      note(host, "writes of its voter state fail");
      host.diskFails = true;
      world.time.after(dice.between(500_000, 5_000_000), () -> host.diskFails = false);
    }
  }

  private void slowDisks() {
    var saveUs = dice.between(5_000, dice.hits(0.7) ? 100_000 : 800_000);
    var forUs = dice.between(1_000_000, 10_000_000);
    for (var host : dice.hits(0.5) ? world.hosts() : List.of(leaderOrRandomHost())) {
      note(host, "a save takes " + saveUs + " us");
      host.saveUs = saveUs;
      world.time.after(forUs, () -> host.saveUs = 0);
    }
  }

  private void toggleNofailover() {
    var host = randomHost();
    host.tag("nofailover", host.fileTags.mayLead());
    note(host, host.tags().mayLead() ? "may lead again" : "may not lead");
  }

  private void cut(Set<Network.Link> links) {
    cut(links, dice.between(50_000, 5_000_000));
  }

  void cut(Set<Network.Link> links, long forUs) {
    world.network.cut(links);
    world.time.after(forUs, () -> world.network.heal(links));
  }

  /** Partitions one node from the others, in both directions or in only one. */
  private void cutOff() {
    cutOff(leaderOrRandomHost());
  }

  private void cutOff(ElectionHost host) {
    var direction = dice.between(0, 3);
    note(host, "cut off, way " + direction);
    var links = new HashSet<Network.Link>();
    for (var other : world.members()) {
      if (!other.equals(host.id)) {
        if (direction != 1) {
          links.add(new Network.Link(host.id, other));
        }
        if (direction != 2) {
          links.add(new Network.Link(other, host.id));
        }
      }
    }
    cut(links);
  }

  private void cutSome() {
    var links = new HashSet<Network.Link>();
    for (var from : world.members()) {
      for (var to : world.members()) {
        if (!from.equals(to) && dice.hits(0.4)) {
          links.add(new Network.Link(from, to));
        }
      }
    }
    note(randomHost(), "links are cut: " + links);
    cut(links);
  }

  /**
   * Freezes and partitions an agent, usually the leader's, so that the others can elect another.
   */
  private void hangAndCutOff() {
    hangAndCutOff(leaderOrRandomHost());
  }

  void hangAndCutOff(ElectionHost host) {
    cutOff(host);
    host.agent.pause(dice.between(500_000, 2 * world.setup.longTtlMs() * 1000));
  }

  private void slow() {
    slow(leaderOrRandomHost(), dice.between(50_000, 900_000), dice.between(200_000, 3_000_000));
  }

  private void slow(ElectionHost host, long byUs, long forUs) {
    note(host, "all messages need " + byUs + " us longer");
    world.network.slow(host.id, byUs);
    world.time.after(forUs, () -> world.network.slow(host.id, 0));
  }

  /**
   * A node is silent for about half a lease, then slow, then frozen. Its heartbeats arrive when
   * another node may already have the lease.
   */
  private void comeBackSlow() {
    var host = leaderOrRandomHost();
    var ttlUs = world.setup.ttlMs() * 1000;
    var silentUs = dice.between(ttlUs * 4 / 10, ttlUs * 7 / 10);
    var slowUs = dice.between(ttlUs * 3 / 10, ttlUs * 7 / 10);
    world.network.slow(host.id, 10_000_000);
    soon(silentUs, () -> slow(host, slowUs, ttlUs));
    soon(
        silentUs + dice.between(0, ttlUs / 4),
        () -> host.agent.pause(dice.between(ttlUs / 10, ttlUs)));
  }

  private void mute() {
    mute(leaderOrRandomHost(), dice.of(KINDS), dice.between(50_000, 1_500_000));
  }

  void mute(ElectionHost host, Class<? extends ElectionMessage> kind, long forUs) {
    note(host, "no " + kind.getSimpleName() + " gets out");
    world.network.mute(host.id, kind);
    world.time.after(forUs, () -> world.network.unmute(host.id));
  }

  /** Isolates the leader and restarts all other agents, which forget their grants. */
  private void isolateAndRestartVoters() {
    isolateAndRestartVoters(leaderOrRandomHost());
  }

  private void isolateAndRestartVoters(ElectionHost leader) {
    note(leader, "hangs, and the other agents restart");
    cutOff(leader);
    if (dice.hits(0.5)) {
      leader.agent.pause(dice.between(500_000, 2 * world.setup.longTtlMs() * 1000));
    }
    for (var host : world.hosts()) {
      if (host != leader && host.on && host.agent.isUp()) {
        host.restartAgent(dice.between(1_000, 50_000));
      }
    }
  }

  /** Changes {@code ttl}, and isolates the leader right afterward. */
  private void changeTtlThenIsolate() {
    var leader = leaderOrRandomHost();
    if (!leader.agent.isUp()) {
      return;
    }
    var isLong =
        leader.disk.record().filter(it -> it.ttlMs() == world.setup.longTtlMs()).isPresent();
    var ttl = isLong ? world.setup.ttlMs() : world.setup.longTtlMs();
    leader.agent.ask(world.change(leader, ttl));
    note(leader, "an operator asks for ttl " + ttl);
    if (!isLong && dice.hits(0.5)) {
      mute(leader, ElectionMessage.Accept.class, 400_000);
      soon(dice.between(100_000, 300_000), () -> hangAndCutOff(leader));
    } else {
      soon(dice.between(10_000, 60_000), () -> isolateAndRestartVoters(leader));
    }
  }

  private void configure() {
    var host = leaderOrRandomHost();
    var ttl = dice.hits(0.6) ? world.setup.ttlMs() : world.setup.longTtlMs();
    if (host.agent.isUp()) {
      var id = host.agent.ask(world.change(host, ttl));
      note(host, "an operator asks for change " + id + " with ttl " + ttl);
    }
  }

  private Optional<NodeId> randomSuccessor(ElectionHost host) {
    var others = world.members().stream().filter(it -> !it.equals(host.id)).toList();
    return dice.hits(0.7) ? Optional.of(dice.of(others)) : Optional.empty();
  }

  private void switchOver() {
    var host = leaderOrRandomHost();
    var request =
        new SwitchoverRequest(
            SwitchoverRequest.Kind.SWITCHOVER, Optional.empty(), randomSuccessor(host));
    if (host.agent.isUp()) {
      note(host, "an operator asks for a switchover to " + request.candidate());
      host.agent
          .supervisor()
          .switchOver(
              request,
              answer -> {
                switch (answer.result()) {
                  case DONE -> world.marks.reached(Mark.SWITCHED_OVER);
                  case FAILED -> world.marks.reached(Mark.SWITCHOVER_FAILED);
                  default -> {}
                }
              });
    }
  }

  /** Sometimes with a successor that the agent would not choose: the election must cope. */
  private void stopAgent() {
    var host = leaderOrRandomHost();
    var named = randomSuccessor(host);
    var forUs = dice.between(1_000, 1_000_000);
    if (host.agent.isUp() && !host.agent.supervisor().node().stop().asked()) {
      world.marks.reached(Mark.AGENT_STOPPED);
      if (host.lease().isPresent() && dice.hits(0.7)) {
        stepDown(host, named);
      } else {
        note(host, "an operator restarts the agent and PostgreSQL");
        host.agent.supervisor().stop(it -> it, () -> host.restartAgent(forUs));
      }
    }
  }

  void stepDown(ElectionHost host, Optional<NodeId> successor) {
    if (host.agent.isUp() && !host.agent.supervisor().node().stop().asked()) {
      note(host, "hands over to " + successor);
      host.agent.stepDown(successor);
    }
  }

  private void restartPostgres() {
    var host = leaderOrRandomHost();
    if (!world.replacements.protects(host) && host.agent.isUp() && !host.witness) {
      note(host, "an operator restarts PostgreSQL");
      host.agent
          .supervisor()
          .restartPostgres(answer -> {
            if (answer.result() == OperatorAnswer.Result.DONE) {
              world.marks.reached(Mark.RESTARTED_ON_REQUEST);
            }
          });
    }
  }

  /** A standby falls behind, and may then be named as the successor. */
  private void stall() {
    var host = randomHost();
    var forUs = dice.between(500_000, 4_000_000);
    note(host, "receives no WAL");
    host.stalled = true;
    world.time.after(forUs, () -> host.stalled = false);
    soon(
        forUs * 3 / 4,
        () -> {
          var leader = leaderOrRandomHost();
          if (leader != host && leader.lease().isPresent()) {
            stepDown(leader, Optional.of(host.id));
          }
        });
  }

  private void hangCommits() {
    var host = leaderOrRandomHost();
    note(host, "commits do not return");
    host.commitsHang = true;
    world.time.after(dice.between(500_000, 5_000_000), () -> host.commitsHang = false);
  }
}
