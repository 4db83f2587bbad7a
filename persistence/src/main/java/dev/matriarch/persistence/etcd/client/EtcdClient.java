package dev.matriarch.persistence.etcd.client;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.config.json.PlainJson;
import dev.matriarch.config.settings.EtcdSettings;
import dev.matriarch.persistence.etcd.client.EtcdException.Kind;
import java.net.URI;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tries the etcd members in turn until one responds. The timeout is longer until the first
 * response, because the first TLS handshake is slow on a busy host.
 */
public final class EtcdClient implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(EtcdClient.class);

  private static final String READ = "/v3/kv/range";
  private static final String FULL =
      "its database is full. Compact and defragment it, then run `etcdctl alarm disarm`.";
  private static final Duration TIMEOUT = Duration.ofSeconds(1);
  private static final Duration FIRST_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration REFRESH_INTERVAL = Duration.ofMinutes(5);
  private static final Duration REFRESH_AFTER_FAILURE = Duration.ofSeconds(5);

  private final EtcdSettings settings;
  private final Executor background;
  private final Gateway gateway;
  private final Session session;
  private final EtcdMembers members;
  private final RaftTerms raftTerms = new RaftTerms();
  private final List<KeyWatch> watches = new CopyOnWriteArrayList<>();
  private final AtomicBoolean refreshing = new AtomicBoolean();
  private volatile boolean hasResponded;
  private volatile long refreshedAt = System.nanoTime() - REFRESH_INTERVAL.toNanos();

  public EtcdClient(EtcdSettings settings, Executor background) {
    this.background = background;
    this.settings = settings;
    gateway = new Gateway(settings, background);
    session = new Session(settings, gateway);
    members = new EtcdMembers(settings, gateway, new ServiceRecords("dns:"));
  }

  /** Sends a request that is safe to repeat. */
  public JsonNode ask(String path, JsonNode question) throws EtcdException {
    return call(path, question, true);
  }

  /** Sends a transaction. Another member is tried only if it has certainly not been applied. */
  public JsonNode change(Transaction transaction) throws EtcdException {
    return call("/v3/kv/txn", transaction.body(), false);
  }

  /** Reads all keys below {@code prefix}, which ends with a slash, at one revision. */
  public JsonNode read(String prefix) throws EtcdException {
    var answer = ask(READ, new Range(prefix).request());
    var newest = 0L;
    for (var key : answer.path("kvs")) {
      newest = Math.max(newest, key.path("mod_revision").asLong());
    }
    for (var watch : watches) {
      watch.compare(newest);
    }
    return answer;
  }

  /** Deletes all keys below {@code prefix}, which ends with a slash. */
  public void deleteAll(String prefix) throws EtcdException {
    call("/v3/kv/deleterange", new Range(prefix).request(), false);
  }

  /** The Prometheus metrics of each member that serves them. */
  public Map<URI, String> metrics() {
    var pages = new LinkedHashMap<URI, String>();
    for (var member : members.inOrder()) {
      gateway.text(member, "/metrics", FIRST_TIMEOUT).ifPresent(it -> pages.put(member, it));
    }
    return pages;
  }

  private JsonNode call(String path, JsonNode question, boolean repeatable) throws EtcdException {
    var failures = new LinkedHashMap<URI, String>();
    var term = raftTerms.newest();
    for (var member : members.inOrder()) {
      var untouched = false;
      switch (session.ask(member, path, question, hasResponded ? TIMEOUT : FIRST_TIMEOUT)) {
        case EtcdResponse.Done(var content) -> {
          if (path.equals(READ)) {
            raftTerms.read(content.path("header"), term);
          }
          var objection = raftTerms.objection(content.path("header"));
          if (objection.isEmpty()) {
            answered(member, failures);
            return content;
          }
          failures.put(member, objection.get());
        }
        case EtcdResponse.Unable(var text, var nothingDone) -> {
          failures.put(member, text);
          untouched = nothingDone;
        }
        case EtcdResponse.LeaseGone _ ->
            throw new EtcdException(Kind.LEASE_GONE, "the lease no longer exists in etcd");
        case EtcdResponse.Full _ -> throw refused(Kind.FULL, member, FULL);
        case EtcdResponse.Refused(var sentence) -> throw refused(member, sentence);
        case EtcdResponse.LoginNeeded(var text) -> throw refused(member, text);
        case EtcdResponse.NoUsers _ -> throw refused(member, "authentication is not enabled");
      }
      members.postpone(member);
      if (!repeatable && !untouched) {
        break;
      }
    }
    refresh(REFRESH_AFTER_FAILURE);
    throw new EtcdException(Kind.SILENT, sentence(failures));
  }

  private static EtcdException refused(URI member, String sentence) {
    return refused(Kind.REFUSED, member, sentence);
  }

  private static EtcdException refused(Kind kind, URI member, String sentence) {
    return new EtcdException(
        kind, "etcd at %s refused the request: %s".formatted(member, sentence));
  }

  private String sentence(Map<URI, String> failures) {
    if (failures.isEmpty()) {
      return "could not find an etcd member: DNS has no SRV records for %s. Check etcd3.srv."
          .formatted(settings.domain().map(EtcdSettings.Domain::name).orElse("any domain"));
    }
    return failures.entrySet().stream()
        .map(it -> "%s: %s".formatted(it.getKey(), it.getValue()))
        .collect(Collectors.joining("; ", "etcd is unavailable: ", ""));
  }

  private void answered(URI member, Map<URI, String> failures) {
    hasResponded = true;
    if (!failures.isEmpty()) {
      LOG.info("switched to the etcd member {}; {}", member, sentence(failures));
    }
    watches.forEach(it -> it.follow(member));
    refresh(REFRESH_INTERVAL);
  }

  /**
   * Refreshes the list of etcd members and the TLS files in the background.
   *
   * @param every the minimum time since the last refresh
   */
  private void refresh(Duration every) {
    if (System.nanoTime() - refreshedAt < every.toNanos()
        || !refreshing.compareAndSet(false, true)) {
      return;
    }
    refreshedAt = System.nanoTime();
    background.execute(() -> {
      try {
        gateway.reloadTlsFiles();
        if (!settings.throughProxies()) {
          members.learn(ask("/v3/cluster/member/list", PlainJson.MAPPER.createObjectNode()));
        }
      } catch (EtcdException e) {
        // Newer versions list the members only to administrators. Keep the known ones.
        LOG.debug("could not list the etcd members: {}", e.getMessage());
      } finally {
        refreshing.set(false);
      }
    });
  }

  /**
   * Calls back whenever a key below {@code prefix} may have changed, and regularly while the watch
   * is broken, until the client is closed.
   */
  public void watch(String prefix, Runnable onChange) {
    var watch = new KeyWatch(gateway, session, members, new Range(prefix), onChange);
    watches.add(watch);
    background.execute(watch::run);
  }

  @Override
  public void close() {
    watches.forEach(KeyWatch::close);
    gateway.close();
  }
}
