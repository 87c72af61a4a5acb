// SPDX-License-Identifier: Apache-2.0
/**
 * The one model of links, which carries the messages of all mesh and routing scenarios.
 *
 * <p>Start reading at {@link io.rhizome.simulator.link.Links}. Sites are numbers here. Depends only
 * on the scheduler's virtual time.
 */
@NullMarked
package io.rhizome.simulator.link;

import org.jspecify.annotations.NullMarked;
