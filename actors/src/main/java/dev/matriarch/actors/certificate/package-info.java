/** Stores revocations and renewed certificates, and passes them on to the other agents. */
@NullMarked
package dev.matriarch.actors.certificate;

import org.jspecify.annotations.NullMarked;
