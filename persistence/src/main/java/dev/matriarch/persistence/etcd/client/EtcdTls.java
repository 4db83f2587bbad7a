package dev.matriarch.persistence.etcd.client;

import dev.matriarch.config.pem.AnyCertificate;
import dev.matriarch.config.pem.AnyHost;
import dev.matriarch.config.pem.PemContext;
import dev.matriarch.config.pem.PemFile;
import dev.matriarch.config.settings.EtcdSettings;
import dev.matriarch.config.yaml.Problem;
import java.util.ArrayList;
import java.util.Optional;
import javax.net.ssl.KeyManager;

/** The trusted CAs and the client certificate for etcd. */
public final class EtcdTls {
  private EtcdTls() {}

  /** Reads the files of {@code etcd3}, if there are any. */
  public static PemContext.Reading read(EtcdSettings settings) {
    if (!isUsed(settings)) {
      return new PemContext.Usable(PemContext.of(new KeyManager[0]));
    }
    var own =
        settings
            .certificate()
            .map(it ->
                new PemContext.Own(
                    new PemContext.Named("etcd3.cert", it.certFile()),
                    new PemContext.Named("etcd3.key", it.keyFile()),
                    Optional.empty()));
    var authorities = settings.caFile().map(it -> new PemContext.Named("etcd3.cacert", it));
    var problems = new ArrayList<Problem>();
    var trust =
        authorities
            .flatMap(it -> PemContext.part(it, PemFile::certificates, problems))
            .map(PemContext::trust)
            .orElseGet(PemContext::trustOfJava);
    if (!problems.isEmpty()) {
      return new PemContext.Unusable(problems);
    }
    return PemContext.read(
        own,
        Optional.empty(),
        switch (settings.verification()) {
          case FULL -> trust;
          case CHAIN -> new AnyHost(trust);
          case NONE -> new AnyCertificate();
        });
  }

  /** Whether TLS may be needed. Otherwise the CA certificates are not loaded, to save memory. */
  static boolean isUsed(EtcdSettings settings) {
    return settings.caFile().isPresent()
        || settings.certificate().isPresent()
        || settings.domain().isPresent()
        || settings.members().stream().anyMatch(it -> "https".equals(it.getScheme()));
  }
}
