numbers:
  dark: {min: 0, max: 500, step: 10, initial: 50, unit: lx}
flags: [cleaning]
rules:
- name: going up
  when: bottom.detected
  if: hall.illuminance_lx < dark and not "going down".running
  then:
  - step1 60% over 500ms, wait 300ms, step2 60% over 500ms, wait 300ms, step3 60% over 500ms, wait 300ms, step4 60% over 500ms
  - wait 300ms, step5 60% over 500ms, wait 300ms, step6 60% over 500ms, wait 300ms, step7 60% over 500ms, wait 300ms, step8 60% over 500ms
  - wait 15s
  - step1 off over 2s, wait 300ms, step2 off over 2s, wait 300ms, step3 off over 2s, wait 300ms, step4 off over 2s
  - wait 300ms, step5 off over 2s, wait 300ms, step6 off over 2s, wait 300ms, step7 off over 2s, wait 300ms, step8 off over 2s
- name: going down
  when: top.detected
  if: hall.illuminance_lx < dark and not "going up".running
  then:
  - step8 60% over 500ms, wait 300ms, step7 60% over 500ms, wait 300ms, step6 60% over 500ms, wait 300ms, step5 60% over 500ms
  - wait 300ms, step4 60% over 500ms, wait 300ms, step3 60% over 500ms, wait 300ms, step2 60% over 500ms, wait 300ms, step1 60% over 500ms
  - wait 15s
  - step8 off over 2s, wait 300ms, step7 off over 2s, wait 300ms, step6 off over 2s, wait 300ms, step5 off over 2s
  - wait 300ms, step4 off over 2s, wait 300ms, step3 off over 2s, wait 300ms, step2 off over 2s, wait 300ms, step1 off over 2s
- name: night light
  while: between 22:00 and 06:00
  then: step1 10% over 2s, step8 10% over 2s
- name: cleaning
  while: cleaning
  then: step1 100%, step2 100%, step3 100%, step4 100%, step5 100%, step6 100%, step7 100%, step8 100%
