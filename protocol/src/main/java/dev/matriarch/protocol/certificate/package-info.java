/** Which certificates the members have, and which are revoked. */
@NullMarked
package dev.matriarch.protocol.certificate;

import org.jspecify.annotations.NullMarked;
