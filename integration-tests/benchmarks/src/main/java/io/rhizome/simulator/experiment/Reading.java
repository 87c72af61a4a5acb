// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment;

/** A measured value. The name ends with the unit. */
public record Reading(String name, double value) {}
