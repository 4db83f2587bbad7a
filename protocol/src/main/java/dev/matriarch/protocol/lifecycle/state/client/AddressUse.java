package dev.matriarch.protocol.lifecycle.state.client;

import java.time.Duration;

/** What this leadership has done with the virtual IP addresses. */
public sealed interface AddressUse {
  /** Nothing yet. An earlier agent may have taken them. */
  record Unused() implements AddressUse {}

  record Taken() implements AddressUse {}

  /** The lease is released once they are gone. */
  record Dropping(Duration since) implements AddressUse {}

  record Gone() implements AddressUse {}
}
