// An SSD1306 display. The module is the same as that of sh1106, so that the firmware stores it only once.
#include "oled.h"
