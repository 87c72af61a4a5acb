// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.policy.quorum;

import org.jspecify.annotations.NullMarked;
