package dev.matriarch.persistence.etcd;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.config.json.PlainJson;
import dev.matriarch.config.settings.EtcdSettings;
import dev.matriarch.persistence.etcd.client.EtcdClient;
import dev.matriarch.persistence.etcd.client.EtcdException;
import dev.matriarch.persistence.etcd.client.Transaction;
import dev.matriarch.persistence.etcd.json.KeyReader;
import dev.matriarch.persistence.etcd.json.KeyWriter;
import dev.matriarch.persistence.etcd.json.StoredText;
import dev.matriarch.protocol.etcd.key.EtcdKey;
import dev.matriarch.protocol.etcd.key.EtcdKeys;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.EtcdWrite.Condition;
import dev.matriarch.protocol.etcd.key.EtcdWrite.Outcome;
import dev.matriarch.protocol.etcd.key.KeyLease;
import dev.matriarch.protocol.status.etcd.EtcdSpace;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.regex.Pattern;

/**
 * A cluster's keys in etcd 3.4 or later. If an etcd member does not respond in time, the next one
 * is tried. A write that may have been applied is not repeated, and returns {@link
 * Outcome.Unknown}.
 */
public final class EtcdStore implements Store {

  private final String prefix;
  private final EtcdClient etcd;

  /** For a command. */
  public EtcdStore(EtcdSettings settings) {
    this(settings, Thread::startVirtualThread);
  }

  /** Connects at the first request. The tasks of {@code background} block. */
  public EtcdStore(EtcdSettings settings, Executor background) {
    prefix = settings.prefix();
    etcd = new EtcdClient(settings, background);
  }

  @Override
  public EtcdKeys read() throws EtcdCallException {
    try {
      var answer = etcd.read(prefix);
      var stored = new ArrayList<StoredText>();
      for (var key : answer.path("kvs")) {
        stored.add(
            new StoredText(
                Transaction.decode(key.path("key").asText()).substring(prefix.length()),
                Transaction.decode(key.path("value").asText("")),
                key.path("create_revision").asLong(),
                key.path("mod_revision").asLong(),
                key.path("lease").asLong()));
      }
      return KeyReader.read(revision(answer), epoch(answer), stored);
    } catch (EtcdException e) {
      throw failure(e);
    }
  }

  @Override
  public Optional<KeyLease> renew(long lease) throws EtcdCallException {
    try {
      var request = PlainJson.MAPPER.createObjectNode().put("ID", String.valueOf(lease));
      return lease(etcd.ask("/v3/lease/keepalive", request));
    } catch (EtcdException e) {
      if (e.kind() == EtcdException.Kind.LEASE_GONE) {
        return Optional.empty();
      }
      throw failure(e);
    }
  }

  @Override
  public KeyLease grant(Duration ttl) throws EtcdCallException {
    var seconds = ttl.plusSeconds(1).minusNanos(1).toSeconds();
    try {
      var request = PlainJson.MAPPER.createObjectNode().put("TTL", String.valueOf(seconds));
      return lease(etcd.ask("/v3/lease/grant", request))
          .orElseThrow(() ->
              new EtcdCallException(
                  "etcd granted a lease that has already expired", EtcdException.Kind.LEASE_GONE));
    } catch (EtcdException e) {
      throw failure(e);
    }
  }

  /** The TTL of an expired lease is zero, which etcd omits from the response. */
  private static Optional<KeyLease> lease(JsonNode answer) {
    var ttl = Duration.ofSeconds(answer.path("TTL").asLong());
    return ttl.isPositive()
        ? Optional.of(new KeyLease(answer.path("ID").asLong(), ttl, epoch(answer)))
        : Optional.empty();
  }

  @Override
  public Outcome write(EtcdWrite write) {
    var transaction = new Transaction();
    write.conditions().forEach(it -> add(transaction, it));
    for (var change : write.changes()) {
      var written = KeyWriter.write(change);
      var key = prefix + written.key();
      var _ =
          written
              .text()
              .map(it -> transaction.put(key, it, written.lease()))
              .orElseGet(() -> transaction.delete(key));
    }
    try {
      var answer = etcd.change(transaction);
      return answer.path("succeeded").asBoolean()
          ? new Outcome.Done(revision(answer), epoch(answer))
          : new Outcome.Refused();
    } catch (EtcdException e) {
      return switch (e.kind()) {
        case LEASE_GONE -> new Outcome.Refused();
        case FULL -> new Outcome.Full(e.sentence());
        case SILENT, REFUSED -> new Outcome.Unknown(e.sentence());
      };
    }
  }

  private void add(Transaction transaction, Condition condition) {
    var leader = prefix + EtcdKey.LEADER.text();
    var _ =
        switch (condition) {
          case Condition.Unmodified(var key, var modified) ->
              transaction.ifModified(prefix + key.text(), modified);
          case Condition.LedBy(var name) -> transaction.ifValue(leader, name);
          case Condition.LedUnder(var lease) -> transaction.ifLease(leader, lease);
          case Condition.LedSince(var created) -> transaction.ifCreated(leader, created);
        };
  }

  @Override
  public void watch(Runnable onChange) {
    etcd.watch(prefix, onChange);
  }

  /** Only the metrics have the quota before etcd 3.6, and they need no administrator's login. */
  @Override
  public EtcdSpace space() {
    var servers = new ArrayList<EtcdSpace.Server>();
    etcd.metrics()
        .forEach((url, page) -> {
          var size = gauge(page, "etcd_mvcc_db_total_size_in_bytes");
          var quota = gauge(page, "etcd_server_quota_backend_bytes");
          if (quota > 0) {
            servers.add(new EtcdSpace.Server(url.toString(), size, quota));
          }
        });
    return new EtcdSpace(List.copyOf(servers), hasSpaceAlarm());
  }

  private static long gauge(String page, String name) {
    var line = Pattern.compile("(?m)^" + name + " (\\d+(?:\\.\\d+)?(?:e\\+\\d+)?)$").matcher(page);
    return line.find() ? (long) Double.parseDouble(line.group(1)) : 0;
  }

  private boolean hasSpaceAlarm() {
    try {
      return etcd.ask(
              "/v3/maintenance/alarm", PlainJson.MAPPER.createObjectNode().put("action", "GET"))
          .findValuesAsText("alarm")
          .contains("NOSPACE");
    } catch (EtcdException _) {
      return false; // the next write reveals a full etcd too
    }
  }

  /** Deletes all keys of the cluster. */
  public void deleteAll() throws EtcdCallException {
    try {
      etcd.deleteAll(prefix);
    } catch (EtcdException e) {
      throw failure(e);
    }
  }

  private static long revision(JsonNode answer) {
    return answer.path("header").path("revision").asLong();
  }

  private static long epoch(JsonNode answer) {
    return answer.path("header").path("raft_term").asLong();
  }

  private static EtcdCallException failure(EtcdException e) {
    return new EtcdCallException(e.sentence(), e.kind());
  }

  @Override
  public void close() {
    etcd.close();
  }
}
