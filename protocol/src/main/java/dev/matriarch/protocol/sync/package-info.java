/**
 * Pure rules that choose the synchronous standbys and change them while commits continue. {@link
 * dev.matriarch.protocol.sync.SyncGuarantee} states their invariant.
 */
@NullMarked
package dev.matriarch.protocol.sync;

import org.jspecify.annotations.NullMarked;
