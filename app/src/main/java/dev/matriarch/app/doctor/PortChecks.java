package dev.matriarch.app.doctor;

import static dev.matriarch.app.doctor.Check.PORTS;

import dev.matriarch.app.doctor.Finding.Status;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.protocol.model.Endpoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.UnknownHostException;
import java.nio.channels.ServerSocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;

/** Whether this member can open its ports, and reaches those of the others. */
final class PortChecks {
  private static final int CONNECT_TIMEOUT_MS = 3000;
  private static final Duration RETRY_AFTER = Duration.ofMillis(250);
  private static final String LISTEN_HINT =
      "Run `matriarch doctor --listen 60` on all hosts at the same time, or run `matriarch doctor`"
          + " again when the agents are running.";

  private PortChecks() {}

  /** A member none of whose ports can be reached gets one finding, which buries no others. */
  static List<Finding> outgoing(List<Peer> peers) {
    var results = Concurrently.map(peers, PortChecks::connect);
    var byHost = new LinkedHashMap<String, List<Finding>>();
    for (var i = 0; i < peers.size(); i++) {
      var peer = peers.get(i);
      var host = peer.service() == Peer.Service.ETCD ? peer.toString() : peer.name();
      byHost.computeIfAbsent(host, _ -> new ArrayList<>()).add(results.get(i));
    }
    return byHost.values().stream().flatMap(it -> merged(it).stream()).toList();
  }

  private static List<Finding> merged(List<Finding> ports) {
    if (ports.size() == 1 || ports.stream().anyMatch(it -> it.status() == Status.OK)) {
      return ports;
    }
    var worst = Collections.max(ports, Comparator.comparing(Finding::status));
    return List.of(
        PORTS.found(worst.status(), worst.text() + "; its other ports fail too", worst.hint()));
  }

  /**
   * For a host whose agent is not running.
   *
   * @param listen how long the ports stay open for the other hosts, and how long theirs are tried
   */
  static List<Finding> beforeStart(AgentSettings settings, List<Peer> peers, Duration listen) {
    var findings = new ArrayList<Finding>();
    var open = new LinkedHashMap<String, ServerSocketChannel>();
    try {
      try {
        own(settings).forEach((key, address) -> findings.add(bind(key, address, open)));
        var until = System.nanoTime() + listen.toNanos();
        findings.addAll(Concurrently.map(peers, it -> connectUntil(it, until)));
        while (System.nanoTime() < until) {
          LockSupport.parkNanos(until - System.nanoTime());
        }
        if (settings.store().isPresent()) {
          findings.add(
              PORTS.unknown(
                  "incoming connections were not checked: with etcd, the members learn each"
                      + " other's addresses when they start",
                  "Run `matriarch doctor` again when the agents are running."));
        } else if (listen.isPositive()) {
          for (var port : open.entrySet()) {
            findings.add(incoming(port.getKey(), port.getValue()));
          }
        } else if (!peers.isEmpty()) {
          findings.add(
              PORTS.unknown(
                  "incoming connections were not checked: the agent is not running", LISTEN_HINT));
        }
      } finally {
        for (var channel : open.values()) {
          channel.close();
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return findings;
  }

  /**
   * The addresses to bind, labeled with key and value. Omits the port of a PostgreSQL that is
   * already running in data_dir.
   */
  private static Map<String, Endpoint> own(AgentSettings settings) {
    var own = new LinkedHashMap<String, Endpoint>();
    own.put("cluster.listen " + settings.cluster().listen(), settings.cluster().listen());
    own.put("restapi.listen " + settings.restApi().listen(), settings.restApi().listen());
    settings
        .postgresql()
        .filter(it -> RunningPostmaster.find(it.dataDir()).isEmpty())
        .ifPresent(it -> {
          for (var host : it.listenAddresses().split(",", -1)) {
            var address = new Endpoint(host.isBlank() ? "*" : host.strip(), it.port());
            // Java binds both address families with either wildcard.
            if (own.values().stream().noneMatch(other -> socket(other).equals(socket(address)))) {
              own.put("postgresql.listen " + address, address);
            }
          }
        });
    return own;
  }

  private static InetSocketAddress socket(Endpoint address) {
    return List.of("*", "0.0.0.0", "::").contains(address.host())
        ? new InetSocketAddress(address.port())
        : new InetSocketAddress(address.host(), address.port());
  }

  private static Finding bind(String key, Endpoint address, Map<String, ServerSocketChannel> open) {
    try {
      var channel = ServerSocketChannel.open();
      try {
        channel.socket().bind(socket(address));
      } catch (IOException e) {
        channel.close();
        throw e;
      }
      open.put(key, channel);
      return PORTS.ok(key + " is free");
    } catch (IOException e) {
      return PORTS.error(
          "could not bind to %s: %s".formatted(key, e.getMessage()),
          "Use an address of this host and a free port. `ss -ltnp 'sport = %d'` shows which process has it."
              .formatted(address.port()));
    }
  }

  /** Reports which hosts have connected, from the connections queued in the kernel's backlog. */
  private static Finding incoming(String key, ServerSocketChannel channel) throws IOException {
    var callers = new TreeSet<String>();
    channel.configureBlocking(false);
    for (var next = channel.accept(); next != null; next = channel.accept()) {
      callers.add(next.socket().getInetAddress().getHostAddress());
      next.close();
    }
    return callers.isEmpty()
        ? PORTS.warning(
            "no connection arrived at " + key,
            "Run the command on the other hosts at the same time. If you did, open the port in the"
                + " firewall.")
        : PORTS.ok("%s was reached from %s".formatted(key, String.join(", ", callers)));
  }

  private static Finding connectUntil(Peer peer, long untilNanos) {
    var finding = connect(peer);
    while (finding.status() != Status.OK && System.nanoTime() < untilNanos) {
      LockSupport.parkNanos(RETRY_AFTER.toNanos());
      finding = connect(peer);
    }
    return finding;
  }

  private static Finding connect(Peer peer) {
    var address = peer.address();
    try (var socket = new Socket(Proxy.NO_PROXY)) {
      socket.connect(new InetSocketAddress(address.host(), address.port()), CONNECT_TIMEOUT_MS);
      return PORTS.ok(peer + " is reachable");
    } catch (UnknownHostException _) {
      return PORTS.error(
          "could not resolve the host name of " + peer,
          "Correct the address, or add the name to DNS or /etc/hosts.");
    } catch (IOException e) {
      if (e instanceof ConnectException && peer.state() == Peer.State.STOPPED) {
        return PORTS.unknown(
            peer + " was not checked: PostgreSQL is not running", HostChecks.AFTER_START);
      }
      if (e instanceof ConnectException && peer.state() != Peer.State.RUNNING) {
        return PORTS.unknown(
            "%s refuses connections: the service is not running, or a firewall rejects them"
                .formatted(peer),
            LISTEN_HINT);
      }
      // One etcd server of several may be down, and a witness has no PostgreSQL port.
      var isCertain = peer.state() != Peer.State.ASSUMED && peer.service() != Peer.Service.ETCD;
      return PORTS.found(
          isCertain ? Status.ERROR : Status.WARNING,
          "could not connect to %s: %s".formatted(peer, e.getMessage()),
          "Check that the host is up, that the firewalls allow the port, and %s of %s."
              .formatted(peer.service().key, peer.name()));
    }
  }
}
