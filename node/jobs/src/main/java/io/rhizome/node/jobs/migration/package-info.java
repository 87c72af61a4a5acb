// SPDX-License-Identifier: Apache-2.0
/**
 * The removal of secrets from the job stores of earlier releases. It is apart from the daemon's
 * other migrations, because a store needs it again at each opening. It uses no other package of
 * jobs.
 */
@NullMarked
package io.rhizome.node.jobs.migration;

import org.jspecify.annotations.NullMarked;
