// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.members.recall;

import org.jspecify.annotations.NullMarked;
