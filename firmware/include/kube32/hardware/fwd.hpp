// For headers that only point to the hardware.
#pragma once

namespace kube32::hardware {

class Board;
class Card;
class CardSlot;
class SlotCard;
class Claim;
class SignalCalls;
struct NodeStatus;

} // namespace kube32::hardware
