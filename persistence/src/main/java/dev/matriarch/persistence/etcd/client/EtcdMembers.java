package dev.matriarch.persistence.etcd.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.config.settings.EtcdSettings;
import dev.matriarch.config.yaml.ListenAddress;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The etcd members in the order in which they are tried: those from the configuration or DNS, then
 * those that etcd lists. A member that fails moves to the end.
 */
final class EtcdMembers {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private static final Pattern URL =
      Pattern.compile("https?://(?:[A-Za-z0-9.-]+|\\[[0-9A-Fa-f:.]+])(?::\\d{1,5})?/?");

  private final EtcdSettings settings;
  private final Gateway gateway;
  private final ServiceRecords records;

  @GuardedBy("this")
  private List<URI> order;

  EtcdMembers(EtcdSettings settings, Gateway gateway, ServiceRecords records) {
    this.settings = settings;
    this.gateway = gateway;
    this.records = records;
    order = settings.domain().isEmpty() ? settings.members() : List.of();
  }

  /** Empty if neither DNS nor the configuration names a member. */
  List<URI> inOrder() {
    var known = order();
    if (!known.isEmpty()) {
      return known;
    }
    replace(configured());
    return order();
  }

  synchronized void postpone(URI member) {
    var next = new ArrayList<>(order);
    if (next.remove(member)) {
      next.add(member);
    }
    order = List.copyOf(next);
  }

  /**
   * Replaces the members that etcd listed earlier.
   *
   * @param list the response to {@code /v3/cluster/member/list}
   */
  void learn(JsonNode list) {
    var configured = configured();
    var all = new LinkedHashSet<>(configured);
    // A member without a configured client URL advertises localhost, which is wrong on other hosts.
    var here = configured.stream().anyMatch(it -> ListenAddress.isLoopback(host(it)));
    clientUrls(list.path("members")).stream()
        .filter(it -> here || !ListenAddress.isLoopback(host(it)))
        .filter(it -> !ListenAddress.isWildcard(host(it)))
        .forEach(all::add);
    replace(List.copyOf(all));
  }

  /** Known members keep their order. */
  private synchronized void replace(List<URI> members) {
    if (!members.isEmpty()) {
      var next = new LinkedHashSet<>(order);
      next.retainAll(members);
      next.addAll(members);
      order = List.copyOf(next);
    }
  }

  private synchronized List<URI> order() {
    return order;
  }

  /** As in Patroni, the configured hosts are used if DNS has no records. */
  private List<URI> configured() {
    return settings
        .domain()
        .flatMap(records::of)
        .map(it -> it.forPeers() ? clientsOf(it.members()) : it.members())
        .filter(it -> !it.isEmpty())
        .orElse(settings.members());
  }

  private List<URI> clientsOf(List<URI> peers) {
    return peers.stream()
        .map(it -> gateway.get(it, "/members", TIMEOUT))
        .map(it -> it instanceof EtcdResponse.Done(var list) ? clientUrls(list) : List.<URI>of())
        .filter(it -> !it.isEmpty())
        .findFirst()
        .orElse(List.of());
  }

  private static List<URI> clientUrls(JsonNode members) {
    var found = new ArrayList<URI>();
    for (var member : members) {
      for (var url : member.path("clientURLs")) {
        // Java's HTTP client rejects some host names, such as those with an underscore.
        if (URL.matcher(url.asText()).matches()) {
          found.add(URI.create(url.asText().replaceFirst("/$", "")));
        }
      }
    }
    return found;
  }

  /** The unresolved host, without the brackets of an IPv6 address. */
  private static String host(URI member) {
    return Optional.ofNullable(member.getHost()).orElse("").replaceAll("[\\[\\]]", "");
  }
}
