package dev.matriarch.http.page;

import dev.matriarch.protocol.status.NodeView;
import java.net.URI;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;

/**
 * From whose web pages orders are taken: those that members serve.
 *
 * <p>Any page that an operator looks at could have the browser send an order here, with the login
 * that the browser remembers. But browsers say where such a page comes from, and no page can change
 * that. Programs say nothing, and are not concerned.
 */
public record PageOrigins(Supplier<Optional<NodeView>> views) {
  /** A header that the page sends: it asks for name and password itself. */
  public static final String MARK = "X-Matriarch-Page";

  /** Where the members serve theirs, {@code http://10.0.0.1:8008}. */
  List<String> all() {
    return views.get().stream()
        .flatMap(it -> it.members().values().stream())
        .map(it -> URI.create(it.apiUrl()))
        .map(it -> it.getScheme() + "://" + it.getRawAuthority())
        .distinct()
        .toList();
  }

  /** The origin of a call from the page of a member, this one or another. */
  Optional<String> ofMember(HttpRequest request) {
    return header(request, "Origin").filter(all()::contains);
  }

  /**
   * Why an order is not taken from the page that it comes from; empty: it is.
   *
   * @param hasLogin whether it takes a login; a foreign page under a name that leads here, of which
   *     the browser believes that it is this agent, knows none
   */
  public Optional<String> refused(HttpRequest request, boolean hasLogin) {
    var origin = header(request, "Origin");
    if (origin.isEmpty()) {
      return header(request, "Sec-Fetch-Site")
          .filter(it -> !it.equals("same-origin") && !it.equals("none"))
          .map(_ -> "cross-origin requests are not allowed");
    }
    if (ofMember(request).isPresent()) {
      return Optional.empty();
    }
    var here = header(request, "Host").orElse("");
    if (!origin.get().replaceFirst("^https?://", "").equalsIgnoreCase(here)) {
      return Optional.of(
          "cross-origin requests from %s are not allowed. Open /ui on a member of the cluster."
              .formatted(origin.get()));
    }
    return hasLogin || isKnown(here)
        ? Optional.empty()
        : Optional.of(
            "%s is not the host name of a member. Open /ui at the address of a member, or set restapi.authentication."
                .formatted(here));
  }

  /** An address, or the name of a member's host. */
  private boolean isKnown(String authority) {
    var host = authority.replaceFirst(":\\d+$", "").toLowerCase(Locale.ROOT);
    return host.equals("localhost")
        || host.startsWith("[")
        || host.matches("[0-9.]+")
        || // URI.getHost() is null for a name with an underscore.
        all().stream()
            .map(it -> it.replaceAll("^\\w+://|:\\d+$", ""))
            .anyMatch(host::equalsIgnoreCase);
  }

  private static Optional<String> header(HttpRequest request, String name) {
    return request.getHeader(name).map(HttpHeader::value);
  }
}
