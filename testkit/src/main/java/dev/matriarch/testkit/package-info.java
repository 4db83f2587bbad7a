/**
 * What the cluster tests and {@code demo --check} share. A {@link dev.matriarch.testkit.RowWriter}
 * inserts rows and records them in a {@link dev.matriarch.testkit.WriteLog}. {@link
 * dev.matriarch.testkit.Acknowledgements} finds outages and split brain in that record, and {@link
 * dev.matriarch.testkit.LostRows} finds data loss. All moments are of {@link System#nanoTime}.
 */
@NullMarked
package dev.matriarch.testkit;

import org.jspecify.annotations.NullMarked;
