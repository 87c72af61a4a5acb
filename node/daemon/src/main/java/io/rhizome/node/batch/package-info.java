// SPDX-License-Identifier: Apache-2.0
/**
 * Adapters between the module {@code node/jobs} and the daemon: peers of the site, other sites, and
 * running items as requests. May depend on {@code serving}, {@code mesh} and {@code api}; only the
 * wiring uses it. Start reading at {@code JobsModule}.
 */
@NullMarked
package io.rhizome.node.batch;

import org.jspecify.annotations.NullMarked;
