package dev.matriarch.persistence.store.etcd;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.config.settings.EtcdSettings;
import dev.matriarch.persistence.store.etcd.EtcdException.Kind;
import java.net.URI;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks one member of etcd after the other until one answers. Each has a second; more before the
 * first answer of all, since a first handshake on a busy host takes long.
 */
public final class EtcdClient implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(EtcdClient.class);

  private static final String READ = "/v3/kv/range";
  private static final String FULL =
      "its database is full. Compact and defragment it, then run `etcdctl alarm disarm`.";
  private static final Duration PATIENCE = Duration.ofSeconds(1);
  private static final Duration PATIENCE_AT_FIRST = Duration.ofSeconds(5);
  private static final Duration LOOK_EVERY = Duration.ofMinutes(5);
  private static final Duration LOOK_AGAIN = Duration.ofSeconds(5);

  private final EtcdSettings settings;
  private final Gateway gateway;
  private final Session session;
  private final Members members;
  private final Epochs epochs = new Epochs();
  private final List<Watch> watches = new CopyOnWriteArrayList<>();
  private final AtomicBoolean looking = new AtomicBoolean();
  private volatile boolean met;
  private volatile long looked = System.nanoTime() - LOOK_EVERY.toNanos();

  public EtcdClient(EtcdSettings settings) {
    this(settings, new ServiceRecords("dns:"));
  }

  EtcdClient(EtcdSettings settings, ServiceRecords records) {
    this.settings = settings;
    gateway = new Gateway(settings);
    session = new Session(settings, gateway);
    members = new Members(settings, gateway, records);
  }

  /** Asks for something that may be done twice. */
  public JsonNode ask(String path, JsonNode question) throws EtcdException {
    return call(path, question, true);
  }

  /** Asks for something that one member only is asked for, unless it surely has not done it. */
  public JsonNode change(Transaction transaction) throws EtcdException {
    return call("/v3/kv/txn", transaction.body(), false);
  }

  /** All keys that begin with a text, at one revision; a slash is its end. */
  public JsonNode read(String prefix) throws EtcdException {
    var answer = ask(READ, new Range(prefix).question());
    var newest = 0L;
    for (var key : answer.path("kvs")) {
      newest = Math.max(newest, key.path("mod_revision").asLong());
    }
    for (var watch : watches) {
      watch.compare(newest);
    }
    return answer;
  }

  /** Deletes all keys that begin with a text; a slash is its end. */
  public void deleteAll(String prefix) throws EtcdException {
    call("/v3/kv/deleterange", new Range(prefix).question(), false);
  }

  private JsonNode call(String path, JsonNode question, boolean repeatable) throws EtcdException {
    var silent = new LinkedHashMap<URI, String>();
    var term = epochs.newest();
    for (var member : members.inOrder()) {
      var untouched = false;
      switch (session.ask(member, path, question, met ? PATIENCE : PATIENCE_AT_FIRST)) {
        case Answer.Done(var content) -> {
          if (path.equals(READ)) {
            epochs.read(content.path("header"), term);
          }
          var objection = epochs.objection(content.path("header"));
          if (objection.isEmpty()) {
            answered(member, silent);
            return content;
          }
          silent.put(member, objection.get());
        }
        case Answer.Unable(var text, var nothingDone) -> {
          silent.put(member, text);
          untouched = nothingDone;
        }
        case Answer.LeaseGone _ ->
            throw new EtcdException(Kind.LEASE_GONE, "the lease no longer exists in etcd");
        case Answer.Full _ -> throw refused(Kind.FULL, member, FULL);
        case Answer.Refused(var sentence) -> throw refused(member, sentence);
        case Answer.LoginNeeded(var text) -> throw refused(member, text);
        case Answer.NoUsers _ -> throw refused(member, "authentication is not enabled");
      }
      members.postpone(member);
      if (!repeatable && !untouched) {
        break;
      }
    }
    lookAround(LOOK_AGAIN);
    throw new EtcdException(Kind.SILENT, sentence(silent));
  }

  private static EtcdException refused(URI member, String sentence) {
    return refused(Kind.REFUSED, member, sentence);
  }

  private static EtcdException refused(Kind kind, URI member, String sentence) {
    return new EtcdException(
        kind, "etcd at %s refused the request: %s".formatted(member, sentence));
  }

  private String sentence(Map<URI, String> silent) {
    if (silent.isEmpty()) {
      return "could not find an etcd member: DNS has no SRV records for %s. Check etcd3.srv."
          .formatted(settings.domain().map(EtcdSettings.Domain::name).orElse("any domain"));
    }
    return silent.entrySet().stream()
        .map(it -> "%s: %s".formatted(it.getKey(), it.getValue()))
        .collect(Collectors.joining("; ", "etcd is unavailable: ", ""));
  }

  private void answered(URI member, Map<URI, String> silent) {
    met = true;
    if (!silent.isEmpty()) {
      LOG.info("switched to the etcd member {}; {}", member, sentence(silent));
    }
    watches.forEach(it -> it.follow(member));
    lookAround(LOOK_EVERY);
  }

  /**
   * Etcd may have got other members, and this host other certificates; nobody waits for that.
   *
   * @param every not more often
   */
  private void lookAround(Duration every) {
    if (System.nanoTime() - looked < every.toNanos() || !looking.compareAndSet(false, true)) {
      return;
    }
    looked = System.nanoTime();
    Thread.ofVirtual()
        .name("etcd-members")
        .start(() -> {
          try {
            gateway.lookAtFiles();
            if (!settings.throughProxies()) {
              members.learn(ask("/v3/cluster/member/list", AnswerReader.JSON.createObjectNode()));
            }
          } catch (EtcdException e) {
            // Newer versions tell it to administrators only: those that are known have to do.
            LOG.debug("could not list the etcd members: {}", e.getMessage());
          } finally {
            looking.set(false);
          }
        });
  }

  /**
   * Rings whenever a key below a prefix may have changed, also when that cannot be known, until the
   * client is closed.
   */
  public void watch(String prefix, Runnable bell) {
    var watch = new Watch(gateway, session, members, new Range(prefix), bell);
    watches.add(watch);
    watch.start();
  }

  @Override
  public void close() {
    watches.forEach(Watch::close);
    gateway.close();
  }
}
