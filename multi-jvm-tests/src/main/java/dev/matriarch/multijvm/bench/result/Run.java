package dev.matriarch.multijvm.bench.result;

import java.time.Instant;

/**
 * One run and its outcome.
 *
 * @param number counts the scenario's runs from 1
 * @param load the one-minute load average at its start
 * @param workMs the result of {@link dev.matriarch.multijvm.os.Processors#workMs} just before it
 */
public record Run(
    Scenario scenario, int number, Instant begun, double load, double workMs, Outcome outcome) {}
