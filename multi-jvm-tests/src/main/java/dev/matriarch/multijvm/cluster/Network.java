package dev.matriarch.multijvm.cluster;

import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.Sockets;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A virtual network: one namespace for each node, one for the clients, and one for the bridge that
 * connects them. The host's own network is not touched. Needs root.
 */
public final class Network implements AutoCloseable {
  /** The only kind of address that the nodes have. Packet filters work with IPv4 only. */
  public enum Family {
    IPV4("10.77.0."),
    IPV6("fd77::");

    private final String prefix;

    Family(String prefix) {
      this.prefix = prefix;
    }
  }

  private static final int CLIENTS = 200;

  /** The IPv4 address of the clients. */
  static final String CLIENTS_HOST = Family.IPV4.prefix + CLIENTS;

  /** An nftables filter that drops all packets from the addresses in its set. */
  private static final String CUTS =
      """
      table inet cuts {
        set from { type ipv4_addr; }
        chain arriving { type filter hook prerouting priority -300; ip saddr @from drop; }
      }
      """;

  /** An nftables filter that drops 30% of the packets from the addresses in its set. */
  private static final String LOSSES =
      """
      table inet losses {
        set from { type ipv4_addr; }
        chain arriving {
          type filter hook prerouting priority -290;
          ip saddr @from numgen random mod 100 < 30 drop
        }
      }
      """;

  private final String prefix;
  private final int size;
  private final Family family;
  private final List<String> namespaces = new ArrayList<>();
  private final Set<String> filtered = new HashSet<>();
  private final Set<String> lossy = new HashSet<>();

  private Network(String prefix, int size, Family family) {
    this.family = family;
    this.prefix = prefix;
    this.size = size;
  }

  /** Whether this process can create network namespaces. */
  public static boolean isPossible() {
    return "root".equals(System.getProperty("user.name"))
        && OsProcess.run(List.of("ip", "-V")).contains("iproute2");
  }

  /**
   * Creates an IPv4 network.
   *
   * @param size the number of nodes
   */
  public static Network of(int size) {
    return of(size, Family.IPV4);
  }

  static Network of(int size, Family family) {
    var number = HexFormat.of().toHexDigits((short) new Random().nextInt());
    var network = new Network("mjt" + number, size, family);
    try {
      network.build();
      return network;
    } catch (RuntimeException e) {
      network.close();
      throw e;
    }
  }

  private void build() {
    var hub = add("sw");
    ip("-n", hub, "link", "add", "br0", "type", "bridge");
    ip("-n", hub, "link", "set", "br0", "up");
    for (var node = 1; node <= size; node++) {
      connect(hub, add("n" + node), node);
    }
    connect(hub, add("c"), CLIENTS);
  }

  private void connect(String hub, String own, int number) {
    ip(
        List.of("-n", hub, "link", "add", port(number), "type", "veth"),
        // A host keeps its MAC address through a reboot, so the others' ARP entries stay valid.
        List.of(
            "peer",
            "name",
            "eth0",
            "address",
            "02:00:00:00:00:%02x".formatted(number),
            "netns",
            own));
    ip("-n", hub, "link", "set", port(number), "master", "br0", "up");
    ip("-n", own, "link", "set", "lo", "up");
    if (family == Family.IPV4) {
      ip("-n", own, "addr", "add", host(number) + "/24", "dev", "eth0");
    } else {
      ip("-n", own, "addr", "add", host(number) + "/64", "dev", "eth0", "nodad");
      if (number != CLIENTS) {
        ip("-n", own, "addr", "del", "127.0.0.1/8", "dev", "lo");
      }
    }
    ip("-n", own, "link", "set", "eth0", "up");
  }

  private String add(String suffix) {
    var name = prefix + suffix;
    ip("netns", "add", name);
    namespaces.add(name);
    return name;
  }

  /**
   * Connects another host to the network.
   *
   * @param node an unused host number, at most 100
   */
  public Place join(int node) {
    connect(prefix + "sw", add("n" + node), node);
    return place(node);
  }

  /** The addresses of a node, counted from 1. */
  public Place place(int node) {
    return new Place(host(node), 7400, 8008, 5432, Optional.of(namespace(node)));
  }

  /** The network namespace of the clients' host. */
  public String clients() {
    return prefix + "c";
  }

  String clientsHost() {
    return host(CLIENTS);
  }

  /** Takes the node's link down, as if its cable were pulled. */
  public void unplug(int node) {
    ip("-n", prefix + "sw", "link", "set", port(node), "down");
  }

  public void plug(int node) {
    ip("-n", prefix + "sw", "link", "set", port(node), "up");
  }

  /**
   * Drops all frames from and to these nodes until the result is run. Unlike with {@link #unplug},
   * their links stay up. One process does both steps, because on a busy machine starting a second
   * one could double a short interruption.
   */
  public Runnable interrupt(List<Integer> nodes) {
    var cables = cables();
    cables.pull(nodes);
    return () -> {
      nodes.forEach(it -> send(cables.ip, "link set %s master br0".formatted(port(it))));
      cables.close();
    };
  }

  /** Starts a process that can disconnect nodes without delay. */
  public Cables cables() {
    try {
      return new Cables(
          new ProcessBuilder("ip", "-n", prefix + "sw", "-batch", "-")
              .redirectErrorStream(true)
              .start());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The ports of the switch, as they are now: a node that is renewed gets another one. */
  public static final class Cables implements AutoCloseable {
    private final Process ip;

    private Cables(Process ip) {
      this.ip = ip;
      OsProcess.prioritize(ip.pid());
    }

    /** Returns when all frames from and to these nodes are dropped. */
    public void pull(List<Integer> nodes) {
      nodes.forEach(it -> send(ip, "link set %s nomaster".formatted(port(it))));
      // Its answer, of two lines, shows that the commands before it have run.
      send(ip, "link show lo");
      try {
        var output = ip.inputReader(StandardCharsets.UTF_8);
        var answer = output.readLine();
        if (answer == null || !answer.contains("LOOPBACK")) {
          throw new IllegalStateException("could not disconnect %s: %s".formatted(nodes, answer));
        }
        output.readLine();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public void close() {
      finish(ip);
    }
  }

  private static void send(Process ip, String command) {
    try {
      ip.getOutputStream().write((command + "\n").getBytes(StandardCharsets.UTF_8));
      ip.getOutputStream().flush();
    } catch (IOException e) {
      throw new UncheckedIOException("could not run: ip " + command, e);
    }
  }

  private static void finish(Process ip) {
    try {
      ip.getOutputStream().close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    var status = ip.onExit().join().exitValue();
    if (status != 0) {
      throw new IllegalStateException("ip -batch exited with status " + status);
    }
  }

  /**
   * Recreates a node's namespace with its link up, as after a reboot. The old namespace would still
   * send the buffered packets of killed processes, which a dead machine cannot.
   */
  public void renew(int node) {
    var own = namespace(node);
    Sockets.forget(own);
    ip("-n", prefix + "sw", "link", "del", port(node));
    ip("netns", "del", own);
    ip("netns", "add", own);
    // A socket requested meanwhile would keep the old namespace alive.
    Sockets.forget(own);
    filtered.remove(own);
    lossy.remove(own);
    connect(prefix + "sw", own, node);
  }

  /**
   * Silently drops all packets in one direction between two nodes.
   *
   * @throws IllegalStateException without nftables
   */
  public void cutWay(int from, int to) {
    if (filtered.add(namespace(to))) {
      nft(to, CUTS);
    }
    nft(to, "add element inet cuts from { %s }".formatted(host(from)));
  }

  public void openWay(int from, int to) {
    nft(to, "delete element inet cuts from { %s }".formatted(host(from)));
  }

  /** Silently drops the packets that other hosts send to a TCP port of a node. */
  public void closePort(int node, int port) {
    nft(
        node,
        """
        table inet ports {
          chain arriving { type filter hook input priority 0; iifname "eth0" tcp dport %d drop; }
        }
        """
            .formatted(port));
  }

  public void openPorts(int node) {
    nft(node, "delete table inet ports");
  }

  /**
   * Drops 30% of the packets in one direction between two nodes.
   *
   * @throws IllegalStateException without nftables or its numgen expression
   */
  public void addPacketLoss(int from, int to) {
    if (lossy.add(namespace(to))) {
      nft(to, LOSSES);
    }
    nft(to, "add element inet losses from { %s }".formatted(host(from)));
  }

  public void removePacketLoss(int from, int to) {
    nft(to, "delete element inet losses from { %s }".formatted(host(from)));
  }

  /**
   * Limits a node's incoming traffic to 4 MB/s.
   *
   * @throws IllegalStateException if the kernel has no traffic shaping
   */
  public void throttle(int node) {
    throttle(node, 32);
  }

  /** As {@link #throttle(int)}, to a number of megabits per second. */
  public void throttle(int node, int megabits) {
    var command = List.of("tc", "-n", prefix + "sw", "qdisc", "replace", "dev", port(node), "root");
    var shape = List.of("tbf", "rate", megabits + "mbit", "burst", "64kb", "latency", "100ms");
    OsProcess.require(Stream.of(command, shape).flatMap(List::stream).toList());
  }

  public void unthrottle(int node) {
    OsProcess.require(
        List.of("tc", "-n", prefix + "sw", "qdisc", "del", "dev", port(node), "root"));
  }

  /**
   * Delays all frames from and to a node from now on. Not every kernel has netem, so they pass
   * through VDE's wirefilter.
   *
   * @param ms in each direction; zero changes nothing
   * @param folder for sockets
   */
  public void delay(int node, double ms, Path folder) {
    if (ms == 0) {
      return;
    }
    var hub = prefix + "sw";
    var bridge = "far" + node;
    ip("-n", hub, "link", "add", bridge, "up", "type", "bridge");
    ip("-n", hub, "link", "set", port(node), "master", bridge);
    Map.of("in" + node, bridge, "out" + node, "br0")
        .forEach((tap, master) -> {
          ip("-n", hub, "tuntap", "add", tap, "mode", "tap");
          ip("-n", hub, "link", "set", tap, "master", master, "up");
        });
    // Through switches, which drop frames: a pipe in each direction deadlocks during a base backup.
    var sockets = new ArrayList<String>();
    for (var tap : List.of("in" + node, "out" + node)) {
      var socket = folder.resolve(tap);
      background(hub, "vde_switch", "--daemon", "--hub", "--tap", tap, "--sock", socket.toString());
      Await.until(
          "the switch",
          Duration.ofSeconds(10),
          () -> Files.exists(socket.resolve("ctl")),
          socket::toString);
      sockets.add(socket.toString());
    }
    background(
        hub, "wirefilter", "--daemon", "-d", Double.toString(ms), "-v", String.join(":", sockets));
  }

  /** Ends the {@link #delay} of a node. */
  public void endDelay(int node) {
    ip("-n", prefix + "sw", "link", "set", port(node), "master", "br0");
  }

  private static void background(String namespace, String... command) {
    new Launch(List.of(command)).inside(Optional.of(namespace)).start(Path.of("/dev/null"));
  }

  /** All processes of a node, whoever started them. */
  public long[] processes(int node) {
    return processesIn(namespace(node));
  }

  /** Sends SIGKILL to a node's processes without the delay of starting a program. */
  public void killProcesses(int node) {
    var own = Path.of("/run/netns", namespace(node));
    var found =
        UncheckedFiles.list(Path.of("/proc")).stream()
            .filter(it -> Character.isDigit(it.getFileName().toString().charAt(0)) && isIn(it, own))
            .flatMap(it -> ProcessHandle.of(Long.parseLong(it.getFileName().toString())).stream())
            .toList();
    found.forEach(ProcessHandle::destroyForcibly);
  }

  private static boolean isIn(Path process, Path namespace) {
    try {
      return Files.isSameFile(process.resolve("ns/net"), namespace);
    } catch (IOException ended) {
      return false;
    }
  }

  /** All processes on the clients' host. */
  public long[] clientProcesses() {
    return processesIn(clients());
  }

  /**
   * Lists a namespace's processes. The lock keeps {@link #nft} out of the list, so that a fault
   * does not kill or freeze it.
   */
  private static synchronized long[] processesIn(String namespace) {
    return OsProcess.run(List.of("ip", "netns", "pids", namespace))
        .lines()
        .map(String::strip)
        .filter(it -> it.chars().allMatch(Character::isDigit) && !it.isEmpty())
        .mapToLong(Long::parseLong)
        .toArray();
  }

  private void nft(int node, String command) {
    synchronized (Network.class) {
      OsProcess.require(List.of("ip", "netns", "exec", namespace(node), "nft", command));
    }
  }

  private String host(int node) {
    return family.prefix + node;
  }

  private static String port(int node) {
    return "port" + node;
  }

  private String namespace(int node) {
    return prefix + "n" + node;
  }

  private static void ip(String... words) {
    ip(List.of(words), List.of());
  }

  private static void ip(List<String> words, List<String> more) {
    OsProcess.require(Stream.of(List.of("ip"), words, more).flatMap(List::stream).toList());
  }

  /** Deletes the namespaces. Their processes must have exited. */
  @Override
  public void close() {
    Arrays.stream(processesIn(prefix + "sw"))
        .forEach(it ->
            ProcessHandle.of(it).ifPresent(ProcessHandle::destroyForcibly)); // started by delay()
    for (var namespace : namespaces) {
      Sockets.forget(namespace);
      OsProcess.run(List.of("ip", "netns", "del", namespace));
    }
    namespaces.clear();
  }
}
