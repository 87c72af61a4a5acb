// SPDX-License-Identifier: Apache-2.0
/**
 * Threads, timers and shutdown of the process. Depends on no other package of the daemon. Start
 * reading at {@code EventLoops}.
 */
@NullMarked
package io.rhizome.node.base.runtime;

import org.jspecify.annotations.NullMarked;
