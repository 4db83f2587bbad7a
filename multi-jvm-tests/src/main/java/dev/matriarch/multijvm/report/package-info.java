/** The report of a chaos run: the faults, the agents' logs, and the clients' outages. */
@NullMarked
package dev.matriarch.multijvm.report;

import org.jspecify.annotations.NullMarked;
