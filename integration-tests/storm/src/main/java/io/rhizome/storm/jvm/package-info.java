// SPDX-License-Identifier: Apache-2.0
/**
 * Runs the threads of many processes in one JVM, one at a time and in virtual time. Start at {@link
 * io.rhizome.storm.jvm.Scheduler}. The JDK's own classes call this package, so it lies on the boot
 * class path, and imports only the JDK and the shared clock and event queue.
 */
@NullMarked
package io.rhizome.storm.jvm;

import org.jspecify.annotations.NullMarked;
