// SPDX-License-Identifier: Apache-2.0
/** Access control tests and a policy fixture for other tests. */
@NullMarked
package io.rhizome.node.policy.access;

import org.jspecify.annotations.NullMarked;
