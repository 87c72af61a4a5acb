// SPDX-License-Identifier: Apache-2.0
/**
 * The faults of processes, links, disks, clocks and addresses, and the seeded order in which they
 * strike.
 */
@NullMarked
package io.rhizome.storm.faults;

import org.jspecify.annotations.NullMarked;
