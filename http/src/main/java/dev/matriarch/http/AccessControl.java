package dev.matriarch.http;

import dev.matriarch.config.settings.AllowedHost;
import dev.matriarch.config.settings.RestApiSettings;
import dev.matriarch.config.settings.RestApiSettings.VerifyClient;
import dev.matriarch.http.exchange.Answer;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Authorizes change requests by allowlist, client certificate and login, as far as each is
 * configured.
 *
 * @param members the hosts of all members' REST APIs
 */
record AccessControl(RestApiSettings settings, Supplier<List<String>> members) {
  private static final int FORBIDDEN = 403;

  /**
   * The response that rejects a request; empty if it is allowed.
   *
   * @param authorization the value of the Authorization header
   */
  CompletionStage<Optional<Answer>> denied(Caller caller, Optional<String> authorization) {
    return denied(caller, authorization, settings.allowlist());
  }

  /**
   * Authorizes a leader's failsafe call. The member list alone does not restrict it, because it may
   * no longer include the leader.
   */
  CompletionStage<Optional<Answer>> deniedToLeader(Caller caller, Optional<String> authorization) {
    var allowlist = settings.allowlist();
    return denied(
        caller,
        authorization,
        allowlist.hosts().isEmpty() ? new RestApiSettings.Allowlist(List.of(), false) : allowlist);
  }

  private CompletionStage<Optional<Answer>> denied(
      Caller caller, Optional<String> authorization, RestApiSettings.Allowlist allowlist) {
    return isAllowed(caller.address(), allowlist)
        .thenApply(allowed -> {
          if (!allowed) {
            return Optional.of(Answer.text(FORBIDDEN, "Access is denied"));
          }
          return lacksCertificate(caller)
              ? Optional.of(Answer.text(FORBIDDEN, "client certificate required"))
              : new BasicAuth(settings.authentication()).denied(authorization);
        });
  }

  private boolean lacksCertificate(Caller caller) {
    return settings.tls().filter(it -> it.verifyClient() != VerifyClient.NONE).isPresent()
        && caller.certified().isEmpty();
  }

  /** Checks the allowlist. DNS lookups can block, so they do not run on a request thread. */
  private CompletionStage<Boolean> isAllowed(
      InetAddress caller, RestApiSettings.Allowlist allowlist) {
    if (allowlist.hosts().isEmpty() && !allowlist.members()) {
      return CompletableFuture.completedFuture(true);
    }
    return CompletableFuture.supplyAsync(
        () -> isListed(caller, allowlist), Thread::startVirtualThread);
  }

  private boolean isListed(InetAddress caller, RestApiSettings.Allowlist allowlist) {
    return allowlist.hosts().stream()
            .anyMatch(it ->
                switch (it) {
                  case AllowedHost.Network network -> network.contains(caller);
                  case AllowedHost.Named(var name) -> addresses(name).anyMatch(caller::equals);
                })
        || (allowlist.members()
            && members.get().stream().flatMap(AccessControl::addresses).anyMatch(caller::equals));
  }

  private static Stream<InetAddress> addresses(String host) {
    try {
      return Stream.of(InetAddress.getAllByName(host));
    } catch (UnknownHostException e) {
      return Stream.empty();
    }
  }
}
