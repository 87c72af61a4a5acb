// SPDX-License-Identifier: Apache-2.0
/**
 * What job stores need while nodes of the last release run beside this one. The next release
 * deletes this package.
 */
@NullMarked
package io.rhizome.node.jobs.previous;

import org.jspecify.annotations.NullMarked;
