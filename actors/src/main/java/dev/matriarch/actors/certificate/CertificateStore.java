package dev.matriarch.actors.certificate;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.config.json.PlainJson;
import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.protocol.certificate.CertificateLedger;
import dev.matriarch.protocol.certificate.HeldCertificate;
import dev.matriarch.protocol.model.NodeId;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This member's ledger, in {@code certificates.json}, and what the others have reported. For any
 * thread.
 */
public final class CertificateStore {
  private static final Logger LOG = LoggerFactory.getLogger(CertificateStore.class);

  /**
   * The state of one member.
   *
   * @param saved the ledger on its disk
   */
  public record Report(CertificateLedger saved, HeldCertificate inUse) {}

  private final Path file;
  private final OperatorLogins operators;
  private final Map<NodeId, Report> reports = new ConcurrentHashMap<>();
  private final ReentrantLock saving = new ReentrantLock();
  private volatile CertificateLedger ledger;
  private volatile CertificateLedger saved;
  private volatile Optional<HeldCertificate> inUse = Optional.empty();
  private volatile Optional<String> problem = Optional.empty();
  private volatile Runnable listener = () -> {};

  @GuardedBy("this")
  private Optional<BackgroundTask> writer = Optional.empty();

  @GuardedBy("this")
  private CertificateLedger applied;

  /** Reads the file. */
  public CertificateStore(Path agentDir) {
    var stored = new LedgerFile(agentDir);
    file = stored.path();
    operators = new OperatorLogins(agentDir);
    var read = stored.read();
    ledger = read.orElse(CertificateLedger.EMPTY);
    if (read.isEmpty()) {
      problem =
          Optional.of(
              "could not read %s. Revoked certificates are accepted until the agent has reached another member."
                  .formatted(file));
    }
    saved = ledger;
    applied = ledger;
  }

  public CertificateLedger get() {
    return ledger;
  }

  /** Unlike the ledger, they are not exchanged: an older agent would never confirm them. */
  public OperatorLogins operators() {
    return operators;
  }

  /** See {@link CertificateLedger#holders}. */
  public Set<NodeId> holders() {
    return ledger.holders(Instant.now().getEpochSecond());
  }

  /** Why the file could not be read or written. */
  public Optional<String> problem() {
    return problem;
  }

  /** Sets what runs after a change of the ledger. It may block. */
  public void onChange(Runnable action) {
    listener = action;
  }

  /** Does not block. Revocations are in effect on return, even if the disk is full or hangs. */
  public synchronized void merge(CertificateLedger other) {
    var before = ledger;
    ledger = before.merge(other);
    other.revocations().stream()
        .filter(it -> !before.revocations().contains(it))
        .forEach(it ->
            LOG.info(
                "revoked the certificates of {} {} issued before {}",
                it.operator() ? "operator" : "member",
                it.name(),
                Instant.ofEpochSecond(it.issuedBefore())));
  }

  /** Records the certificate that this member presents. */
  public void use(HeldCertificate own) {
    merge(CertificateLedger.holding(List.of(own)));
    inUse = Optional.of(own);
  }

  /** Saves and applies any change in the background. */
  public synchronized void settle() {
    if (!(ledger.equals(saved) && ledger.equals(applied))
        && writer.filter(BackgroundTask::isAlive).isEmpty()) {
      applied = ledger;
      writer =
          Optional.of(
              BackgroundTask.start(
                  "certificates",
                  () -> {
                    save();
                    listener.run();
                  }));
    }
  }

  /** Blocks. A failure is logged once, and shows in {@link #problem}. */
  public void save() {
    saving.lock();
    try {
      var newest = ledger;
      if (!newest.equals(saved)) {
        DurableFiles.replace(file, PlainJson.MAPPER.writeValueAsString(newest) + "\n");
        saved = newest;
        problem = Optional.empty();
      }
    } catch (IOException e) {
      var failure = Optional.of("could not write %s: %s".formatted(file, e));
      failure.filter(_ -> !failure.equals(problem)).ifPresent(LOG::warn);
      problem = failure;
    } finally {
      saving.unlock();
    }
  }

  /** Empty before {@link #use}. */
  public Optional<Report> own() {
    return inUse.map(it -> new Report(saved, it));
  }

  public void receive(Report report) {
    merge(report.saved().merge(CertificateLedger.holding(List.of(report.inUse()))));
    reports.put(report.inUse().member(), report);
  }

  /** The last report of a member, which may be this one. */
  public Optional<Report> reportOf(NodeId member) {
    return own()
        .filter(it -> it.inUse().member().equals(member))
        .or(() -> Optional.ofNullable(reports.get(member)));
  }
}
